package revisions

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice/safetext"
	"github.com/etcdroll/etcdroll/internal/etcd/etcdflags"
	"github.com/etcdroll/etcdroll/internal/template/differences"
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
func Fields(changes []Change) (fields []string) {
	for _, c := range changes {
		fields = append(fields, c.Field)
	}
	return fields
}

const maxLength = 200

// Differences lists how an object of a manifest differs from that of the cluster, in words that may reach the log of a
// pipeline.
func Differences(path string, live, proposed any) (list []Change) {
	for _, d := range differences.Find(path, live, proposed) {
		c := Change{safetext.OneLine(d.Field, maxLength), shown(d.Field, d.From), shown(d.Field, d.To)}
		if d.IsOfOrder {
			c.From, c.To = oldOrder, newOrder
		}
		list = append(list, c)
	}
	return list
}

var (
	// freeText matches the fields in which a password can stand in more ways than any filter knows.
	freeText = regexp.MustCompile(`\.(command|args|httpHeaders)\[|\.env\[[^\]]*\](\.value)?$|` +
		`\.(annotations|volumeAttributes|flexVolume\.options)\.|\.lifecycle\..*\.path$`)
	wordOfContainer = regexp.MustCompile(`\]\.(command|args)\[`)
)

func shown(field string, v differences.Value) string {
	isOfEtcd := wordOfContainer.MatchString(field) && etcdflags.AnyHas(strings.TrimPrefix(v.Flag, "--"))
	if v.Text != "" && freeText.MatchString(field) && !isOfEtcd {
		return safetext.Hidden
	}
	return safetext.OneLine(safetext.Value(v.Flag, v.Text), maxLength)
}
