package successor

import (
	"regexp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/release/etcdflags"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// One mistake can take many flags from etcd although the template still has them. Each check then reports its own flag,
// with a remedy for a change that nobody has meant. This file names the mistake. It adds no conflict, and removes none.

// flagsBehind matches the flags whose loss can cause a conflict with this code.
var flagsBehind = map[snapshot.Code]*regexp.Regexp{
	snapshot.CodeDataMoves:              regexp.MustCompile(`^(data-dir|wal-dir|name)$`),
	snapshot.CodeDataNotWritable:        regexp.MustCompile(`^(data|wal)-dir$`),
	snapshot.CodeNameChanges:            regexp.MustCompile(`^name$`),
	snapshot.CodePeerURLMismatch:        regexp.MustCompile(`-peer-urls$`),
	snapshot.CodePeerCertificateInvalid: regexp.MustCompile(`^peer-`),
	snapshot.CodePeerCertificateUnknown: regexp.MustCompile(`^peer-`),
	snapshot.CodePeerNotTrusted:         regexp.MustCompile(`^peer-`),
	snapshot.CodeQuotaTooSmall:          regexp.MustCompile(`^quota-`),
	snapshot.CodeElectionsLikely:        regexp.MustCompile(`^(heartbeat|election)-`),
	snapshot.CodeProbeCannotPass:        regexp.MustCompile(`^listen-`),
	snapshot.CodeServiceLosesPod:        regexp.MustCompile(`^listen-`),
	snapshot.CodeClientURLInvalid:       regexp.MustCompile(`-client-urls$`),
}

// blameLostFlags gives the conflicts that follow from such a mistake their root and its remedy.
func (c *comparison) blameLostFlags() {
	if len(c.result.Conflicts) == 0 {
		return
	}
	if c.blameUnreadConfigFile() {
		return
	}
	lost, why := c.overruledFlags(), "with --config-file, etcd ignores its flags and variables, and the file lacks "
	safeWay := "put all settings into that file, or remove --config-file"
	if len(lost) == 0 {
		if lost = c.strandedFlags(); len(lost) == 0 {
			return
		}
		why = "the command in the start script ends early, and etcd no longer gets "
		safeWay = "end the line before --" + lost[0] + " with a backslash, with no space, comment or empty line after it"
	}
	for i, found := range c.result.Conflicts {
		behind := flagsBehind[found.Code]
		if slices.Contains(lost, found.Kind) || behind != nil && slices.ContainsFunc(lost, behind.MatchString) {
			c.result.Conflicts[i].Root, c.result.Conflicts[i].SafeWay = why+flagList(lost), safeWay
		}
	}
}

// blameUnreadConfigFile is for a change after which etcdroll sees none of the settings that it has seen so far.
func (c *comparison) blameUnreadConfigFile() (isSo bool) {
	file, _ := c.next.Etcd.Overruled("config-file")
	if file == "" || len(c.next.Etcd.Values()) > 0 || !c.old.IsExact() {
		return false
	}
	root := "etcdroll cannot read etcd's configuration file " + safetext.OneLine(file, 200)
	if c.next.SupplyOf(c.next.Etcd.Container, file).Volume == "" {
		root += ", which is on no volume"
	}
	for i, found := range c.result.Conflicts {
		if found.Code == snapshot.CodeValueUnknown {
			c.result.Conflicts[i].Root = root
			c.result.Conflicts[i].SafeWay = "check the path and mount the file from a ConfigMap, or check it yourself and override this finding"
		}
	}
	return true
}

func flagList(flags []string) string {
	return safetext.OneLine("--"+strings.Join(flags, ", --"), 500)
}

// overruledFlags are those of the running member that the new pod has only beside a configuration file.
func (c *comparison) overruledFlags() []string {
	return slices.DeleteFunc(lookup.SortedKeys(c.old.Etcd.Values()), func(flag string) bool {
		written, _ := c.next.Etcd.Overruled(flag)
		return written == "" || flag == "config-file" || !c.isUnset(flag)
	})
}

func (c *comparison) isUnset(flag string) bool {
	return c.next.Value(flag) == podspec.Value{Known: true}
}

var (
	// strandedLines matches lines of flags that a shell takes for a new command.
	strandedLines = regexp.MustCompile(`(?:[^\\]|#.*)\n((?:[ \t]*--.*\n?)+)`)
	flagName      = regexp.MustCompile(`(?:^|\s)--([a-z][a-z0-9-]+)`)
)

// strandedFlags stand in a script after the end of etcd's command, in the order of the script.
func (c *comparison) strandedFlags() (flags []string) {
	scripts := slices.Concat(c.next.Etcd.Container.Command, c.next.Etcd.Container.Args)
	for _, name := range podspec.UsedObjects("ConfigMap", c.next.Spec()) {
		for _, key := range lookup.SortedKeys(c.Future.ConfigMaps[name]) {
			scripts = append(scripts, c.Future.ConfigMaps[name][key])
		}
	}
	// After an edit in place, nothing shows which flags the running member has got.
	wasEdited := c.EditedConfigMap(c.index) != ""
	for _, script := range scripts {
		for _, lines := range strandedLines.FindAllStringSubmatch(script, -1) {
			for _, found := range flagName.FindAllStringSubmatch(lines[1], -1) {
				flag := found[1]
				wasSet := c.old.Value(flag).Text != "" || wasEdited && etcdflags.AnyHas(flag)
				if wasSet && c.isUnset(flag) && !slices.Contains(flags, flag) {
					flags = append(flags, flag)
				}
			}
		}
	}
	return flags
}
