package successor

import (
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/release/etcdflags"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// etcd does not start with a flag that it lacks. But it starts with such a variable, or such a key in its configuration
// file, and then runs without the setting. No probe and no rehearsal notices that.

// ignoredSettings warns of each variable and key that is meant for etcd, and that the new version does not read.
func (c *comparison) ignoredSettings() {
	_, target := c.versions()
	if !target.Known() {
		return
	}
	table, covers := etcdflags.For(target.Major, target.Minor, target.Patch)
	isOfThisMinor := table.Major == target.Major && table.Minor == target.Minor
	for _, flag := range lookup.SortedKeys(c.next.Etcd.Values()) {
		value, from := c.next.Etcd.Setting(flag)
		written := writtenAs(flag, from)
		switch {
		case written == nil:
		case target.HasRemoved(flag), isOfThisMinor && !table.Has(flag) && etcdflags.AnyHas(flag):
			c.otherVersionsSetting(target, table, flag, value, written)
		case covers && !table.Has(flag) && c.mayBeMisspelt(flag):
			if meant := lookup.Closest(flag, table.Flags()); meant != "" && c.next.Value(meant).Text == "" {
				c.warn("etcd %s silently ignores %s. Did you mean %s?", target.MajorMinor(), written(flag), written(meant))
			}
		}
	}
}

// writtenAs returns how to name a setting in the place where the user has written this one. It is nil for an argument.
func writtenAs(flag string, from podspec.Origin) func(flag string) string {
	switch from {
	case podspec.FromArgument(flag):
		return nil
	case podspec.FromVariable(podspec.VariableOf(flag)):
		return podspec.VariableOf
	}
	return func(flag string) string { return "the key " + flag }
}

// otherVersionsSetting is silent if the template has the successor too, or the setting only repeats etcd's default.
func (c *comparison) otherVersionsSetting(target snapshot.Version, table etcdflags.Table, flag, value string, written func(string) string) {
	successor, exists := table.SuccessorOf(flag)
	on, err := strconv.ParseBool(value)
	isSwitch := err == nil && (successor.Value != "" || !exists || table.IsBool(successor.Flag))
	if isSwitch && on == successor.ForFalse || value == "off" {
		return
	}
	if !exists {
		c.warn("etcd %s silently ignores %s, and has nothing in its place", target.MajorMinor(), written(flag))
		return
	}
	present := c.next.Value(successor.Flag).Text
	isSet := present != ""
	if successor.Flag == etcdflags.FeatureGates {
		gate, _, _ := strings.Cut(successor.Value, "=")
		isSet = strings.Contains(present, gate+"=")
	}
	switch {
	case isSet:
	case successor.Value != "":
		c.warn("etcd %s silently ignores %s. Put %s into %s instead", target.MajorMinor(), written(flag), successor.Value, written(successor.Flag))
	default:
		c.warn("etcd %s silently ignores %s. Use %s instead", target.MajorMinor(), written(flag), written(successor.Flag))
	}
}

// mayBeMisspelt says that the setting is new, and that nothing but etcd seems to read it.
func (c *comparison) mayBeMisspelt(flag string) bool {
	isNew := c.old.Value(flag).Text == "" || c.isNewMember
	return isNew && !c.usesVariable(flag) && c.next.IsExact() && flag != catchUpKey
}

// usesVariable says that the template itself reads the variable of this flag. Start scripts have variables of their own
// that begin with ETCD_.
func (c *comparison) usesVariable(flag string) bool {
	container := c.next.Etcd.Container
	values := lookup.Map(container.Env, func(e corev1.EnvVar) string { return e.Value })
	texts := slices.Concat(container.Command, container.Args, values)
	return strings.Contains(strings.Join(texts, " "), podspec.VariableOf(flag))
}

// overruledSettings warns of a flag or a variable that changes beside a configuration file, unless the file agrees. A
// file that cannot be read may be made from them.
func (c *comparison) overruledSettings() {
	if !c.next.IsExact() {
		return
	}
	_, target := c.versions()
	table, _ := etcdflags.For(target.Major, target.Minor, target.Patch)
	for _, flag := range table.Flags() {
		value, from := c.next.Etcd.Overruled(flag)
		before, _ := c.old.Etcd.Overruled(flag)
		inFile, _ := c.next.Etcd.Setting(flag)
		isNew := value != before || c.isNewMember
		if value == "" || flag == "config-file" || !isNew || value == inFile {
			continue
		}
		name := "--" + flag
		if from != podspec.FromArgument(flag) {
			name = podspec.VariableOf(flag)
		}
		c.warn("etcd silently ignores %s, because it has a configuration file. Put the setting into that file", name)
	}
}

// catchUpKey is the one key of a configuration file that looks like a misspelt flag.
const catchUpKey = "experimental-snapshot-catch-up-entries"
