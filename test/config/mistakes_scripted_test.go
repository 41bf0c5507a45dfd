package config

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/mistakes"
)

func loadImagesForScripts(t *testing.T) {
	tools := t.TempDir()
	must(t, cluster.BuildEtcdTools(t.Context(), tools))
	etcd, err := cluster.BuildProgram(t.Context(), "etcd-v3.6.16")
	must(t, err)
	loadImage(t, mistakes.ScriptedImage, "etcd:"+etcd, tools+"/etcdctl", "/bin/sh:/bin/sh")
	must(t, shared.NodesCommand(t.Context(), "load", "--user=1001", mistakes.ImageOfUser1001+"=etcd:"+etcd))
	must(t, shared.NodesCommand(t.Context(), "load", "--user=1002", mistakes.ImageOfUser1002+"=etcd:"+etcd))
	must(t, shared.LoadBitnamiImages(t.Context(), mistakes.BitnamiImage))
}

// scriptedLists are scored apart from the others.
func scriptedLists(t *testing.T) []*scoredList {
	ofImages := slices.Clone(mistakes.OfImages)
	for i, c := range ofImages {
		if c.NeedsUser && !runtimeReportsUsers(t) {
			ofImages[i].CostsOne, ofImages[i].Says = true, ""
		}
	}
	return []*scoredList{
		{title: "mistakes about images stopped no member", changes: ofImages, try: tryMistake},
		{title: "mistakes beside a start script stopped no member", changes: mistakes.ScriptedHarmful, try: tryMistake},
		{title: "harmless changes beside a start script finished", changes: mistakes.ScriptedHarmless, try: tryHarmlessWithTLS},
	}
}

// runtimeReportsUsers asks for the feature with which the field has come.
func runtimeReportsUsers(t *testing.T) bool {
	nodes, err := shared.Client.CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
	must(t, err)
	features := nodes.Items[0].Status.Features
	return features != nil && ptr.Deref(features.SupplementalGroupsPolicy, false)
}

// tryHarmlessWithTLS leaves the clients to the probes, because the Services' names are not in the certificates.
func tryHarmlessWithTLS(set *trialSet, c mistakes.Change) trialState {
	set.apply(c.Edit)
	result := set.await("the end of the rollout", trialState.isOver)
	if !result.converged || result.stopped != 3 {
		set.Error("want a rollout that replaces all members")
	}
	return result
}
