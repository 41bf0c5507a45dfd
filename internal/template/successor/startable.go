package successor

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/release/etcdflags"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// flaw is a reason why a pod cannot start, or cannot become Ready.
type flaw struct {
	kind, what string

	// safeWay is empty if the general remedy for the code of the conflict says it all.
	safeWay string
}

// startable reports the flaws that the new pod has and the running one has not. One that both have is evidently none.
func (c *comparison) startable() {
	running, target := c.versions()
	table, covers := etcdflags.For(target.Major, target.Minor, target.Patch)
	covers = covers && c.knowsPatchOf(target)
	oldTable, _ := etcdflags.For(running.Major, running.Minor, running.Patch)
	old := c.asStarted()
	for _, f := range newFlaws(settingFlaws(c.next, table), settingFlaws(old, oldTable)) {
		if covers {
			c.conflict(snapshot.CodeFlagsInvalid, f.kind, "etcd would not start in the new %s: %s", c.pod(), f.what)
			c.latest().SafeWay = cmp.Or(f.safeWay, c.correctionOf(f.kind, table))
		} else {
			c.notChecked("whether this version of etcd accepts --" + f.kind)
		}
	}
	for _, f := range newFlaws(listenerFlaws(c.next), listenerFlaws(old)) {
		c.conflict(snapshot.CodeFlagsInvalid, f.kind, "etcd would not start in the new %s: %s", c.pod(), f.what)
	}
	if flag := c.next.Etcd.LacksForTLS(); flag != "" && old.Value(flag).Text != "" {
		c.conflict(snapshot.CodeFlagsInvalid, flag, "etcd would not start in the new %s: an https URL in --%s needs --%s", c.pod(), clientFlag, flag)
		c.latest().SafeWay = "give etcd --" + flag + " again"
	}
	if dropsAdvertisedURLs(old, c.next) {
		c.conflict(snapshot.CodeFlagsInvalid, advertiseClientFlag, "etcd would not start in the new %s: --listen-client-urls needs --advertise-client-urls", c.pod())
	}
	c.probes(old)
	c.result.Probation = probation(old, c.next, c.PodObjects)
}

// correctionOf is "" if the general remedy for an invalid flag says it all.
func (c *comparison) correctionOf(flag string, table etcdflags.Table) string {
	switch meant := lookup.Closest(flag, table.Flags()); {
	case meant != "" && !table.Has(flag):
		return "remove that argument, or write --" + meant + " if you have meant that"
	case c.next.Value(flag).Text != c.next.WithoutConfigMaps().Value(flag).Text:
		return "correct that setting of etcd in its ConfigMap"
	}
	return ""
}

// dropsAdvertisedURLs asks the old pod too, because an image or a script may supply the setting.
func dropsAdvertisedURLs(old, next podspec.Member) bool {
	if old.Value(advertiseClientFlag).Text == "" || next.Value(advertiseClientFlag) != (podspec.Value{Known: true}) {
		return false
	}
	line := strings.Join(slices.Concat(next.Etcd.Container.Command, next.Etcd.Container.Args), " ")
	return strings.Contains(line, "-listen-client-urls") && !strings.Contains(line, "-config-file")
}

func newFlaws(next, old []flaw) []flaw {
	return slices.DeleteFunc(next, func(f flaw) bool { return slices.Contains(old, f) })
}

// strayWord shows the word only if it is a flag without its dashes. Any other may be a value, such as a password.
func strayWord(word, flagBefore string) flaw {
	if name := safetext.Name(word); etcdflags.AnyHas(name) {
		return flaw{kind: name, what: "the argument " + name + " lacks its dashes"}
	}
	return flaw{what: "an argument after --" + flagBefore + " is no flag"}
}

// settingFlaws reads the arguments as Go's package flag does, and then the variables. It leaves a quota to the check of
// the quota, and a removed flag to the gate TemplateSafe.
func settingFlaws(m podspec.Member, table etcdflags.Table) (flaws []flaw) {
	add := func(flag, setting, expected string) {
		if expected != "" && flag != quotaFlag {
			flaws = append(flaws, flaw{kind: flag, what: setting + " must be " + expected})
		}
	}
	command := m.Command(&corev1.Pod{})
	line := strings.Join(slices.Concat(m.Etcd.Container.Command, m.Etcd.Container.Args), " ")
	lastFlag := ""
arguments:
	for i, a := range command.Flags {
		flag, isWord := a.Flag(), !strings.HasPrefix(a[0], "-")
		value, hasValue := a.Value()
		name := safetext.Name(flag)
		lastFlag = cmp.Or(name, lastFlag)
		switch {
		case isWord && i > 0 && command.Direct:
			flaws = append(flaws, strayWord(a[0], lastFlag))
		case flag == "":
			break arguments // such as a subcommand
		case snapshot.Version{Major: table.Major, Minor: table.Minor}.HasRemoved(flag):
		case !table.Has(name):
			flaws = append(flaws, flaw{kind: name, what: "it has no flag --" + name})
		case strings.HasPrefix(flag, name+" "):
			flaws = append(flaws, flaw{kind: name, what: "the argument that begins with --" + name + " has a space, and no shell splits it",
				safeWay: "write an equals sign after --" + name + ", in place of the space"})
		case name != flag:
			flaws = append(flaws, flaw{kind: name, what: "the flag --" + name + " has white space beside its name"})
		case table.IsBool(flag) && len(a) > 1:
			flaws = append(flaws, flaw{kind: flag, what: "--" + flag + " takes a value only after an equals sign"})
		case hasValue:
			add(flag, "--"+flag, table.Wants(flag, value))
		case table.IsBool(flag):
		case i == len(command.Flags)-1 && strings.HasSuffix(strings.TrimSpace(line), a[0]):
			flaws = append(flaws, flaw{kind: flag, what: "--" + flag + " needs a value"})
		default:
			break arguments // the next word is its value, whatever it looks like
		}
	}
	if !m.IsExact() || command.Program == "" {
		return flaws
	}
	for _, flag := range lookup.SortedKeys(m.Etcd.Values()) {
		if value := m.Value(flag); value.Known && table.Has(flag) {
			if variable := podspec.VariableOf(flag); command.Env[variable] == value.Text && m.Value("config-file").Text == "" {
				add(flag, variable, table.Wants(flag, value.Text))
			}
			add(flag, "--"+flag, table.WantsLater(flag, value.Text))
		}
	}
	if m.Value("tls-min-version").Text == "TLS1.3" && m.Value("tls-max-version").Text == "TLS1.2" {
		add("tls-min-version", "--tls-min-version", "at most --tls-max-version")
	}
	return flaws
}
