package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

const (
	kindStatefulSet   = "StatefulSet"
	kindConfigMap     = "ConfigMap"
	kindSecret        = "Secret"
	kindService       = "Service"
	kindBudget        = "PodDisruptionBudget"
	kindNetworkPolicy = "NetworkPolicy"
)

// kinds are those that etcdroll reads.
var kinds = map[string]struct {
	apiVersion string
	empty      func() metav1.Object
}{
	kindStatefulSet: {"apps/v1", func() metav1.Object { return &appsv1.StatefulSet{} }},
	kindConfigMap:   {"v1", func() metav1.Object { return &corev1.ConfigMap{} }},
	kindSecret:      {"v1", func() metav1.Object { return &corev1.Secret{} }},
	kindService:     {"v1", func() metav1.Object { return &corev1.Service{} }},
	kindBudget:      {"policy/v1", func() metav1.Object { return &policyv1.PodDisruptionBudget{} }},

	kindNetworkPolicy: {"networking.k8s.io/v1", func() metav1.Object { return &networkingv1.NetworkPolicy{} }},
}

// telltales are words of which a document needs one to be worth parsing.
var telltales = []string{
	"statefulset", "configmap", "secret", "poddisruptionbudget", "service", "networkpolicy", "certificate",
	"volumeclaim", "clusterip", "cronjob", "kind: namespace",
}

func (o *Objects) addDocument(d document, namespace string) {
	lowercase := strings.ToLower(d.text)
	if !slices.ContainsFunc(telltales, func(word string) bool { return strings.Contains(lowercase, word) }) {
		return
	}
	d.template = helmTemplate(d.text)
	content, twice, err := d.parse(&o.aliased)
	// Without a line --- between them, two objects are one, whose keys are given twice.
	if i := slices.IndexFunc(twice, func(k safetext.KeyTwice) bool { return k.Path == "kind" || k.Path == "metadata" }); i >= 0 {
		err = ambiguous{fmt.Errorf("%w, or add a line --- between two objects", twice[i])}
	}
	if err != nil {
		o.addUnparsed(d, namespace, err)
		return
	}
	o.addContent(d, content, twice, namespace)
}

// addContent adds an object, or the items of a List.
func (o *Objects) addContent(d document, content any, twice []safetext.KeyTwice, namespace string) {
	fields, _ := content.(map[string]any)
	u := &unstructured.Unstructured{Object: fields}
	items, isList := content.([]any)
	prefix := ""
	if inner, has := fields["items"].([]any); has {
		items, isList, prefix = inner, true, "items"
	}
	if !isList {
		o.addObject(d, u, twice, namespace)
		return
	}
	if i := slices.IndexFunc(twice, func(k safetext.KeyTwice) bool { return k.Path == "items" }); i >= 0 {
		o.addUnparsed(d, namespace, ambiguous{twice[i]})
		return
	}
	byItem := map[string][]safetext.KeyTwice{}
	for _, key := range twice {
		item, rest, _ := strings.Cut(key.Path, "].")
		key.Path = rest
		byItem[item] = append(byItem[item], key)
	}
	for i, item := range items {
		if fields, ok := item.(map[string]any); ok && fields["kind"] == nil && fields["apiVersion"] == nil { // as in a StatefulSetList
			fields["kind"], fields["apiVersion"] = strings.TrimSuffix(u.GetKind(), "List"), u.GetAPIVersion()
		}
		o.addContent(d, item, byItem[fmt.Sprintf("%s[%d", prefix, i)], namespace)
	}
}

func (o *Objects) addObject(d document, u *unstructured.Unstructured, twice []safetext.KeyTwice, namespace string) {
	namespace = cmp.Or(u.GetNamespace(), namespace)
	if secret := secretMadeBy(u); secret != "" {
		o.filledLater[id{kindSecret, namespace, secret}] = true
	}
	switch u.GetKind() { // only the existence of these matters
	case "ServiceAccount", "PersistentVolumeClaim", "CronJob":
		o.filledLater[id{u.GetKind(), namespace, u.GetName()}] = true
	case "Namespace":
		o.filledLater[id{u.GetKind(), "", u.GetName()}] = true
	}
	kind, isKnown := kinds[u.GetKind()]
	if !isKnown || u.GetAPIVersion() != kind.apiVersion {
		o.noteLookalike(d, u, namespace)
		return
	}
	e := &entry{id: id{u.GetKind(), namespace, u.GetName()}, place: d.place(), template: d.template}
	if o.mend(e, u, twice) {
		twice = nil
	}
	e.words, e.written = fmt.Sprint(u.Object), u.Object
	object, unknown, err := convert(e.kind, u.Object)
	if set, isSet := object.(*appsv1.StatefulSet); isSet && err == nil && !slices.ContainsFunc(twice, mayHideEtcd) {
		set.Namespace, e.readings = namespace, []*appsv1.StatefulSet{set}
	}
	switch {
	case len(twice) > 0:
		e.fail(ambiguous{twice[0]})
	case err != nil && e.kind == kindSecret && (u.Object["sops"] != nil || errors.Is(err, errNotBase64)):
		o.filledLater[e.id] = true
	case err != nil:
		e.fail(err)
	default:
		object.SetNamespace(namespace)
		e.object = object
		e.fail(checkNames(object))
		e.fail(checkCounts(u))
	}
	o.noteUnknownFields(e, unknown)
	o.add(e)
}

// mayHideEtcd says that the value which the parser has dropped may be the one that starts etcd.
func mayHideEtcd(key safetext.KeyTwice) bool {
	name := key.Path[strings.LastIndex(key.Path, ".")+1:]
	return slices.Contains([]string{"spec", "template", "containers", "image", "command", "args"}, name)
}

// checkNames refuses names that Kubernetes refuses, because printed commands contain them.
func checkNames(object metav1.Object) error {
	for _, field := range [][2]string{{"name", object.GetName()}, {"namespace", object.GetNamespace()}} {
		if len(validation.IsDNS1123Subdomain(field[1])) > 0 {
			return fmt.Errorf("metadata.%s is %s: write a name of lowercase letters, digits, - and dots", field[0], safetext.Quoted(field[1]))
		}
	}
	return nil
}

// checkCounts refuses numbers of pods that Kubernetes refuses. The converter would cut off a large one.
func checkCounts(u *unstructured.Unstructured) error {
	for _, path := range []string{"spec.replicas", "spec.ordinals.start", "spec.updateStrategy.rollingUpdate.partition"} {
		if n, _, _ := unstructured.NestedNumberAsFloat64(u.Object, strings.Split(path, ".")...); n < 0 || n > math.MaxInt32 {
			return fmt.Errorf("%s is %.0f: write a whole number from 0 to %d", path, n, math.MaxInt32)
		}
	}
	return nil
}

// noteLookalike mentions an object that its author may take for one that etcdroll reads.
func (o *Objects) noteLookalike(d document, u *unstructured.Unstructured, namespace string) {
	meant := u.GetKind()
	// Other API groups have these kinds too, such as those of Knative and Calico.
	if meant == kindService || meant == kindNetworkPolicy {
		return
	}
	if _, isKnown := kinds[meant]; !isKnown {
		candidates := []string{kindStatefulSet, kindBudget}
		if u.GetAPIVersion() == "v1" {
			candidates = append(candidates, kindService, kindConfigMap, kindSecret)
		}
		meant = lookup.Closest(meant, candidates)
	}
	if _, hasPods, _ := unstructured.NestedFieldNoCopy(u.Object, "spec", "template"); hasPods && u.GetKind() == "" {
		meant = kindStatefulSet
	}
	if meant != "" && u.Object["metadata"] != nil {
		text := noteText("%s: %s was skipped, because it has kind %s and apiVersion %s, not %s and %s", d.place(), safetext.Quoted(u.GetName()),
			safetext.Quoted(u.GetKind()), safetext.Quoted(u.GetAPIVersion()), meant, kinds[meant].apiVersion)
		o.lookalikes[id{meant, namespace, u.GetName()}] = text
		o.note("%s", text)
	}
}

// These find what a document is about if it cannot be parsed.
var (
	outerKind = regexp.MustCompile(`(?m)^kind:[ \t]*["']?(\w+)`)
	anyKind   = regexp.MustCompile(`kind["']?\s*:[\s\p{Zs}]*["']?(StatefulSet|ConfigMap|Secret|PodDisruptionBudget)`)
	anyName   = regexp.MustCompile(`[\s{,"']name["']?:[ \t]*["']?([\w.-]+)`)
	anySpace  = regexp.MustCompile(`[\s{,"']namespace["']?:[ \t]*["']?([\w.-]+)`)
)

// addUnparsed adds a faulty entry for each kind of object that the text seems to have.
func (o *Objects) addUnparsed(d document, namespace string, err error) {
	matches := outerKind.FindAllStringSubmatch(d.text[:min(len(d.text), maxDocumentBytes/8)], -1)
	if len(matches) == 0 || strings.HasSuffix(matches[0][1], "List") {
		matches = anyKind.FindAllStringSubmatch(d.text, -1)
	}
	if strings.Contains(d.text, "{{ ") || strings.Contains(d.text, "{{-") {
		err = fmt.Errorf("%w. If this is a template of a chart, pass the output of helm template", err)
	}
	_, metadata, _ := strings.Cut(d.text, "metadata")
	metadata = metadata[:min(len(metadata), 4<<10)]
	first := func(pattern *regexp.Regexp) string { return append(pattern.FindStringSubmatch(metadata), "", "")[1] }
	added := map[string]bool{}
	for _, match := range matches {
		if _, isKnown := kinds[match[1]]; !isKnown || added[match[1]] {
			continue
		}
		added[match[1]] = true
		e := &entry{id: id{kind: match[1], namespace: cmp.Or(first(anySpace), namespace)}, place: d.place(), words: d.text}
		if len(matches) == 1 {
			e.name = first(anyName)
		}
		e.fail(err)
		o.add(e)
	}
}
