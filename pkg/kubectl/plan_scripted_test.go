package kubectl

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/mistakes"
)

func TestFilesAloneJudgeChangesBesideAStartScript(t *testing.T) {
	needRehearsal := []string{"image-with-another-user"}
	own := newAuthority(t, "own")
	secrets := document(peerSecret(t, "etcd-certs", own, "db")) + document(peerSecret(t, "renewed", own, "db"))
	for _, c := range slices.Concat(mistakes.OfImages, mistakes.ScriptedHarmful, mistakes.ScriptedHarmless) {
		old, others := mistakes.Manifests(t, "db")
		if c.Before != nil {
			c.Before(t, &old.Spec.Template)
		}
		next := old.DeepCopy()
		c.Edit(t, &next.Spec.Template)
		got := against(t, others+secrets+document(next), others+secrets+document(old), "-n", "db")
		wantsRefusal := c.Says != "" && !slices.Contains(needRehearsal, c.Name)
		if isRefused := len(got.keys()) > 0; isRefused != wantsRefusal || isRefused && !strings.Contains(got.out, c.Says) {
			t.Errorf("%s: %s", c.Name, got.out)
		}
	}
}
