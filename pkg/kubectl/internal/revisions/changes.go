package revisions

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/release/etcdflags"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/differences"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// Change is one field that differs between the cluster and the manifest. An empty side means that the field is not set.
type Change struct {
	Field string `json:"field"`
	From  string `json:"from,omitempty"`
	To    string `json:"to,omitempty"`
}

const oldOrder, newOrder = "(one order)", "(another order)"

func (c Change) String() string {
	switch {
	case c.To == newOrder:
		return c.Field + " (reordered)"
	case c.showsAValue():
		return c.Field + ": " + cmp.Or(c.From, "(not set)") + " -> " + cmp.Or(c.To, "(not set)")
	case c.From == "":
		return c.Field + " (added)"
	case c.To == "":
		return c.Field + " (removed)"
	}
	return c.Field
}

func (c Change) showsAValue() bool {
	isShown := func(side string) bool { return side != "" && side != safetext.Hidden }
	return isShown(c.From) || isShown(c.To)
}

// Fields returns the path of each change.
func Fields(changes []Change) []string {
	return lookup.Map(changes, func(c Change) string { return c.Field })
}

const maxLength = 200

// Differences lists how an object of a manifest differs from that of the cluster, in words that may reach the log of a
// pipeline.
func Differences(path string, live, proposed any) (list []Change) {
	wordsOfEtcd := wordsOfEtcdIn(proposed)
	for _, d := range differences.Find(path, live, proposed) {
		field := oddName.ReplaceAllString(d.Field, "$1...]")
		isFlagOfEtcd := func(v differences.Value) bool {
			return wordsOfEtcd.MatchString(field) && etcdflags.AnyHas(strings.TrimPrefix(v.Flag, "--"))
		}
		isFoldedAway := d.Whole != "" && !isFlagOfEtcd(cmp.Or(d.From, d.To))
		shown := func(v differences.Value) string {
			isFree := freeText.MatchString(field) && !isFlagOfEtcd(v)
			if v.Text != "" && (isFree || isFoldedAway) {
				return safetext.Hidden
			}
			return safetext.OneLine(safetext.Value(v.Flag, v.Text), maxLength)
		}
		c := Change{safetext.OneLine(field, maxLength), shown(d.From), shown(d.To)}
		switch {
		case d.IsOfOrder:
			c.From, c.To = oldOrder, newOrder
		case isFoldedAway:
			c.Field = safetext.OneLine(d.Whole, maxLength)
		}
		if !slices.Contains(list, c) {
			list = append(list, c)
		}
	}
	return list
}

var (
	// freeText matches the fields in which a password can stand in more ways than any filter knows.
	freeText = regexp.MustCompile(`\.(command|args|httpHeaders)\[|\.env\[[^\]]*\](\.value)?$|` +
		`\.(annotations|volumeAttributes|flexVolume\.options)\.|\.lifecycle\..*\.path$`)
	// oddName matches a name into which a value has slipped, as in env[PASSWORD=sesame].
	oddName = regexp.MustCompile(`(?s)(\.(?:env|httpHeaders)\[[\w.-]*)[^\w.\]-].*`)
)

// wordsOfEtcdIn matches the command line of the container that runs etcd. Another program may take a password with a
// flag that etcd has too.
func wordsOfEtcdIn(object any) *regexp.Regexp {
	template, _ := object.(corev1.PodTemplateSpec)
	etcd := podspec.OfPod(&corev1.Pod{Spec: template.Spec}, podspec.NoConfigMaps).Etcd().Container
	name := cmp.Or(etcd, &corev1.Container{}).Name
	return regexp.MustCompile(regexp.QuoteMeta("ontainers["+name+"].") + `(command|args)\[`)
}
