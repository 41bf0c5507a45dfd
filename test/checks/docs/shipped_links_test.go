package docs

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
)

// shippedLinks are in the messages, alerts, metrics, manifests, schemas and chart of the last release, e249b329. Its
// installations send people to the branch main. What make release builds links to its tag, and needs no entry.
var shippedLinks = []string{
	"README.md",
	"config/README.md",
	"config/README.md#install",
	"config/README.md#several-namespaces",
	"deploy/charts/etcdroll/README.md",
	"docs/adopt.md#remove-a-harmful-hook",
	"docs/configuration.md",
	"docs/events.md",
	"docs/gates.md",
	"docs/hooks.md",
	"docs/install.md",
	"docs/install.md#if-you-own-only-a-namespace",
	"docs/knative.md",
	"docs/kubectl.md",
	"docs/pull-requests.md",
	"docs/reference/gitops.md",
	"docs/reference/plan-with-a-cluster.md",
	"docs/reference/pulumi.md#change-an-immutable-field",
	"docs/runbooks.md",
	"docs/runbooks.md#a-claim-is-being-deleted",
	"docs/runbooks.md#a-drain-does-not-continue",
	"docs/runbooks.md#a-member-has-lost-its-data",
	"docs/runbooks.md#a-member-is-down",
	"docs/runbooks.md#a-node-is-gone",
	"docs/runbooks.md#a-restore-has-started-a-refused-template",
	"docs/runbooks.md#a-volume-is-full",
	"docs/runbooks.md#add-members",
	"docs/runbooks.md#an-added-member-never-started",
	"docs/runbooks.md#change-a-peer-url",
	"docs/runbooks.md#etcd-has-an-outdated-ca",
	"docs/runbooks.md#etcd-has-lost-its-quorum",
	"docs/runbooks.md#etcd-is-out-of-space",
	"docs/runbooks.md#etcdrolldeadletter",
	"docs/runbooks.md#etcdrolleventrefused",
	"docs/runbooks.md#etcdrollevictionnotreviewed",
	"docs/runbooks.md#etcdrolllabellost",
	"docs/runbooks.md#etcdrollnamespacenotserved",
	"docs/runbooks.md#etcdrollnoprogress",
	"docs/runbooks.md#etcdrollnotrunning",
	"docs/runbooks.md#etcdrollrollblocked",
	"docs/runbooks.md#etcdrollrollhalted",
	"docs/runbooks.md#etcdrollsetopen",
	"docs/runbooks.md#etcdrollsinkfails",
	"docs/runbooks.md#etcdrollunguardedrestart",
	"docs/runbooks.md#etcdrollunplannedelection",
	"docs/runbooks.md#found-a-new-cluster",
	"docs/runbooks.md#no-member-answers",
	"docs/runbooks.md#pods-that-need-the-new-template",
	"docs/runbooks.md#recreate-the-statefulset",
	"docs/runbooks.md#remove-a-member",
	"docs/runbooks.md#restart-a-member-by-hand",
	"docs/runbooks.md#restore-a-snapshot",
	"docs/runbooks.md#set-the-flags-for-a-new-member",
	"docs/runbooks.md#stop-all-members",
	"docs/runbooks.md#the-members-have-different-data",
	"docs/runbooks.md#the-statefulset-was-deleted",
	"docs/security.md",
	"docs/security.md#network",
}

func TestShippedLinksKeepWorking(t *testing.T) {
	all := documents(t)
	for _, link := range shippedLinks {
		checkTarget(t, all, "an installation", link)
	}
}

// linkToManual finds a whole address, or a path such as docs/gates.md.
var linkToManual = regexp.MustCompile(`(?:etcdroll/etcdroll/blob/main/([\w/-]+\.md)|\b(docs/[\w/-]+\.md))(#[a-z0-9-]+)?`)

func TestEachLinkThatTheProductPrintsResolves(t *testing.T) {
	all, links := documents(t), 0
	for _, s := range slices.Concat(productTexts(t), shippedFiles(t)) {
		for _, found := range linkToManual.FindAllStringSubmatch(s.words, -1) {
			checkTarget(t, all, s.file, found[1]+found[2]+found[3])
			links++
		}
	}
	if links < 100 {
		t.Errorf("only %d links were found, so perhaps their form has changed", links)
	}
}

// shippedFiles are the manifests, schemas and scripts that users get, each as one text.
func shippedFiles(t *testing.T) (all []sourceText) {
	t.Helper()
	read := func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.Name() == "node_modules" || d.Name() == "testdata" {
			return filepath.SkipDir
		}
		if !d.Type().IsRegular() || slices.Contains([]string{".go", ".md"}, filepath.Ext(path)) {
			return nil
		}
		file, err := filepath.Rel(root, path)
		all = append(all, sourceText{file: file, words: text(t, file)})
		return err
	}
	for _, folder := range []string{"config", "deploy", "docs", "examples", "internal", "pkg", "pulumi/src"} {
		if err := filepath.WalkDir(filepath.Join(root, folder), read); err != nil {
			t.Fatal(err)
		}
	}
	return all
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
