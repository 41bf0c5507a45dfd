package check

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// Metadata reports labels and annotations that do not have the effect that their author wants.
func Metadata(set *appsv1.StatefulSet) []Finding { return append(checkNumbers(set), checkKeys(set)...) }

// checkNumbers reports a wave or a priority that would silently count as 0.
func checkNumbers(set *appsv1.StatefulSet) (list []Finding) {
	for _, key := range []string{keys.AnnotationWave, keys.AnnotationPriority} {
		value, has := set.Annotations[key]
		if _, err := strconv.Atoi(value); has && err != nil {
			list = append(list, Finding{Severity: Stop, Code: "AnnotationInvalid",
				What:   fmt.Sprintf("the annotation %s is %s, which is no whole number, so it would count as 0", key, safetext.Quoted(value)),
				Remedy: `write a whole number in quotes, such as "1", or remove the annotation`})
		}
	}
	return list
}

// checkKeys reports labels and annotations that are meant for etcdroll, but that it does not read.
func checkKeys(set *appsv1.StatefulSet) []Finding {
	list := slices.Concat(strayKeys(set.ObjectMeta, keys.TheStatefulSet), strayKeys(set.Spec.Template.ObjectMeta, "the pod template"))
	for _, claim := range set.Spec.VolumeClaimTemplates {
		list = append(list, strayKeys(claim.ObjectMeta, "a volumeClaimTemplate")...)
	}
	if value, has := set.Labels[keys.LabelManaged]; has && value != "true" && value != "false" {
		list = append(list, Finding{Severity: Warn, Code: "LabelInvalid", Remedy: `write "true" in the manifest`,
			What: fmt.Sprintf("the label %s has no effect with the value %s", keys.LabelManaged, safetext.Quoted(value))})
	}
	return list
}

func strayKeys(meta metav1.ObjectMeta, owner string) (list []Finding) {
	names := map[string]map[string]string{"label": meta.Labels, "annotation": meta.Annotations}
	for _, field := range []string{"label", "annotation"} {
		place := keys.Place{Field: field, Owner: owner}
		for _, key := range lookup.SortedKeys(names[field]) {
			meant, isOurs := meantKey(key)
			right := keys.Places[meant]
			found := Finding{Severity: Warn, Code: "KeyUnknown",
				What:   fmt.Sprintf("the %s %s of %s has no effect, because etcdroll has no such key", field, safetext.Quoted(key), owner),
				Remedy: fmt.Sprintf("write the %s %s on %s instead", right.Field, meant, right.Owner)}
			switch {
			case !isOurs, key == meant && right == place:
				continue
			case key == keys.LabelManaged && place == keys.Place{Field: "label", Owner: "the pod template"}:
				continue // adopt reports it as LabelInTemplate
			case meant == "":
				found.Remedy = "remove it, or use one of the annotations in docs/configuration.md"
			case key == meant:
				found.Code, found.What = "KeyMisplaced", fmt.Sprintf("%s has no effect as %s of %s", key, withArticle[field], owner)
			}
			list = append(list, found)
		}
	}
	return list
}

var withArticle = map[string]string{"label": "a label", "annotation": "an annotation"}

// meantKey returns the key of etcdroll that is closest to the given one. A key of another domain is ours only
// if both its domain and its name are close, or if the domain differs only in case.
func meantKey(key string) (meant string, isOurs bool) {
	key = strings.ToLower(strings.TrimSpace(key))
	cut := strings.LastIndex(key, "/")
	if cut < 0 {
		cut = strings.LastIndexAny(key, "._")
	}
	if cut < 0 {
		return "", false
	}
	domain, name := key[:cut], key[cut+1:]
	names := lookup.Map(lookup.SortedKeys(keys.Places), func(known string) string { return strings.TrimPrefix(known, keys.Prefix) })
	closest := lookup.Closest(name, names)
	if i := slices.IndexFunc(names, func(n string) bool { return strings.HasPrefix(name, n) }); closest == "" && i >= 0 {
		closest = names[i] // such as config-map
	}
	if closest == "" {
		return "", domain+"/" == keys.Prefix
	}
	isOurs = slices.ContainsFunc(strings.Split(domain, "."), func(part string) bool { return lookup.Closest(part, []string{"etcdroll"}) != "" })
	return keys.Prefix + closest, isOurs
}
