package story

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// feature is a set of things that an installation has turned on.
type feature uint16

const (
	window       feature = 1 << iota // closed when the story begins
	holdTime                         // holdBeforeLastMember: 72h
	holdApproval                     // holdBeforeLastMember: approval
	approval                         // the trigger requires an approval
	wave                             // a StatefulSet of a lower wave is unfinished when the story begins
	limit                            // or one that takes the only place of --max-rolling
	rehearsal
	hookBefore
	hookAfter
	autoResume
	webhook // evictions ask etcdroll
	pinned  // each apply sets the partition to the replicas

	// everything leaves out the second form of a feature, and pinned, which would weaken P6.
	everything = window | holdApproval | approval | wave | rehearsal | hookBefore | hookAfter | autoResume | webhook
)

var featureNames = []string{
	"window", "hold-time", "hold-approval", "approval", "wave", "limit",
	"rehearsal", "before", "after-each", "auto-resume", "webhook", "pinned",
}

// rights are the optional permissions of etcdroll.
type rights uint8

const (
	allRights    rights = iota // delete any pod, and patch the status
	repairRights               // delete only unready pods, and patch the status
	noRights
)

var rightsNames = []string{"all-rights", "repair-rights", "no-rights"}

// config is what stays the same during a story.
type config struct {
	onDelete, parallel, five bool
	rights                   rights
	features                 feature
	noBudget                 bool // only etcdroll's side lacks the PodDisruptionBudget
	shortDNSCache            bool // the cluster's DNS says that it caches for 5 seconds; otherwise etcdroll assumes 30

	startTime, rehearsalTime seconds // how long each takes; 0 is the usual time
	punctual                 bool    // the trigger and the webhook keep their real pace, for stories in which seconds count
}

func (c config) startTakes() seconds     { return cmp.Or(c.startTime, 5) }
func (c config) rehearsalTakes() seconds { return cmp.Or(c.rehearsalTime, 10) }

// byDefault returns the configuration with what the chart installs by default. The owner's other choices stay.
func (c config) byDefault() config {
	c.rights, c.noBudget = repairRights, true
	c.features |= webhook | rehearsal
	return c
}

func (c config) has(f feature) bool { return c.features&f != 0 }

func pick[T any](condition bool, yes, no T) T {
	if condition {
		return yes
	}
	return no
}

func (c config) String() string {
	words := []string{pick(c.onDelete, "ondelete", "rolling"), pick(c.parallel, "parallel", "ordered")}
	words = append(words, rightsNames[c.rights])
	if c.five {
		words = append(words, "five")
	}
	for bit, name := range featureNames {
		if c.has(1 << bit) {
			words = append(words, name)
		}
	}
	if c.noBudget {
		words = append(words, "no-budget")
	}
	if c.shortDNSCache {
		words = append(words, "short-dns")
	}
	if c.punctual {
		words = append(words, "punctual")
	}
	if c.startTime > 0 {
		words = append(words, fmt.Sprintf("start=%ds", c.startTime))
	}
	if c.rehearsalTime > 0 {
		words = append(words, fmt.Sprintf("rehearsal=%ds", c.rehearsalTime))
	}
	return strings.Join(words, " ")
}

func parseConfig(text string) (c config, err error) {
	for _, word := range strings.Fields(text) {
		bit, r := slices.Index(featureNames, word), slices.Index(rightsNames, word)
		name, value, _ := strings.Cut(word, "=")
		takes, notNumber := strconv.Atoi(strings.TrimSuffix(value, "s"))
		switch {
		case bit >= 0:
			c.features |= 1 << bit
		case r >= 0:
			c.rights = rights(r)
		case word == "rolling", word == "ondelete":
			c.onDelete = word == "ondelete"
		case word == "ordered", word == "parallel":
			c.parallel = word == "parallel"
		case word == "five":
			c.five = true
		case word == "no-budget":
			c.noBudget = true
		case word == "short-dns":
			c.shortDNSCache = true
		case word == "punctual":
			c.punctual = true
		case name == "start" && notNumber == nil:
			c.startTime = seconds(takes)
		case name == "rehearsal" && notNumber == nil:
			c.rehearsalTime = seconds(takes)
		default:
			return c, fmt.Errorf("unknown setting %q", word)
		}
	}
	return c, nil
}

// configs lists what the enumeration tries, the plainest first. Fewer rights are tried with no feature and with all.
func configs() (list []config) {
	add := func(r rights, f feature) {
		for n := range 4 {
			list = append(list, config{onDelete: n >= 2, parallel: n%2 == 0, rights: r, features: f})
		}
	}
	for _, f := range []feature{0, everything} {
		for r := range rightsNames {
			add(rights(r), f)
		}
	}
	for bit := range featureNames {
		add(allRights, 1<<bit)
	}
	return slices.DeleteFunc(list, func(c config) bool { return c.onDelete && c.has(pinned) })
}
