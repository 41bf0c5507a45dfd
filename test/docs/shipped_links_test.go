package docs

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/docs/blocks"
)

// shippedLinks are in the alerts, messages, metrics, manifests and schemas of 55076a8, c3e97f3, 93d91fcb or a later
// commit. Installations of those commits send people to the branch main, so never remove an entry.
var shippedLinks = []string{
	"README.md#install",
	"config/README.md#install",
	"config/README.md#several-namespaces",
	"docs/adopt.md#change-an-immutable-field",
	"docs/adopt.md#remove-a-harmful-hook",
	"docs/configuration.md",
	"docs/events.md",
	"docs/gates.md",
	"docs/gates.md#override-a-gate",
	"docs/gitops.md",
	"docs/hooks.md",
	"docs/hooks.md#if-the-rehearsal-is-skipped",
	"docs/hooks.md#rehearsals",
	"docs/hooks.md#uninstall",
	"docs/knative.md",
	"docs/kubectl.md",
	"docs/operations.md#etcd-has-lost-its-quorum",
	"docs/reasons.md",
	"docs/runbooks.md",
	"docs/runbooks.md#a-claim-is-being-deleted",
	"docs/runbooks.md#a-member-has-lost-its-data",
	"docs/runbooks.md#a-restore-has-started-a-refused-template",
	"docs/runbooks.md#add-members",
	"docs/runbooks.md#etcd-has-an-outdated-ca",
	"docs/runbooks.md#etcd-has-lost-its-quorum",
	"docs/runbooks.md#etcd-is-out-of-space",
	"docs/runbooks.md#etcdrollcachebehind",
	"docs/runbooks.md#etcdrolldeadletter",
	"docs/runbooks.md#etcdrolleventrefused",
	"docs/runbooks.md#etcdrollevictionnotreviewed",
	"docs/runbooks.md#etcdrolllabellost",
	"docs/runbooks.md#etcdrollnamespacenotserved",
	"docs/runbooks.md#etcdrollnobodyleads",
	"docs/runbooks.md#etcdrollnoprogress",
	"docs/runbooks.md#etcdrollnotrunning",
	"docs/runbooks.md#etcdrollrollblocked",
	"docs/runbooks.md#etcdrollrollhalted",
	"docs/runbooks.md#etcdrollsetopen",
	"docs/runbooks.md#etcdrollsinkfails",
	"docs/runbooks.md#etcdrollunguardedrestart",
	"docs/runbooks.md#etcdrollunplannedelection",
	"docs/runbooks.md#pods-that-need-the-new-template",
	"docs/runbooks.md#restore-a-snapshot",
	"docs/runbooks.md#the-members-have-different-data",
	"docs/security.md#network",
}

func TestShippedLinksKeepWorking(t *testing.T) {
	all := documents(t)
	for _, link := range shippedLinks {
		checkTarget(t, all, "an installation", link)
	}
}

// The chart's README is read outside of the repository, so its links are absolute.
func TestAbsoluteLinksToTheManualResolve(t *testing.T) {
	all := documents(t)
	for _, d := range all {
		for _, link := range d.Links {
			target, ours := strings.CutPrefix(link, "https://github.com/etcdroll/etcdroll/blob/main/")
			if ours && strings.Contains(target, ".md") {
				checkTarget(t, all, d.Path, target)
			}
		}
	}
}

func checkTarget(t *testing.T, all map[string]blocks.Document, source, link string) {
	t.Helper()
	file, anchor, _ := strings.Cut(link, "#")
	if page, exists := all[file]; !exists || anchor != "" && !page.Anchors[anchor] {
		t.Errorf("%s links to %s, which does not exist", source, link)
	}
}
