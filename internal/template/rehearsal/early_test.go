package rehearsal

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

func early(t *testing.T, selector map[string]string) Facts {
	f := changed(t, "")
	f.Early, f.Set.Spec.Template.Spec.NodeSelector = true, selector
	f.Set.Spec.Template.Spec.Containers[0].Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("64")}
	return f
}

func TestAnEarlyTrialAsksForNoNode(t *testing.T) {
	for _, selector := range []map[string]string{nil, {"pool": "does-not-exist-yet"}} {
		f := early(t, selector)
		job := jobOf(f)
		pod := &job.Spec.Template.Spec
		terms := pod.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms
		if len(pod.NodeSelector) > 0 || len(terms) != 1 || !slices.Equal(terms[0].MatchFields[0].Values, []string{f.Pod.Spec.NodeName}) {
			t.Errorf("%v: the pod selects %v and %v", selector, pod.NodeSelector, terms)
		}
		if requests := requestsOf(pod); !requests.Cpu().IsZero() || !HasTrial(&job.Spec.Template) {
			t.Errorf("%v: the pod requests %v, or has no trial", selector, requests)
		}
		full := Judge(Evidence{Job: job, Pods: unschedulable(t, "0/3 nodes are available: 1 Too many pods"), Member: f.Pod})
		if full.State != Skipped {
			t.Errorf("%v: on a full node: %s: %s", selector, full.State, full.Words)
		}
	}
}

func TestOnANodeThatTheMemberLeavesOnlyAFinalFailureCounts(t *testing.T) {
	stays, leaves := early(t, nil), early(t, map[string]string{"kubernetes.io/arch": "arm64"})
	if got := Judge(evidenceOf(t, jobOf(stays), "no image")); got.State != Stuck {
		t.Errorf("no image on the member's node: %s: %s", got.State, got.Words)
	}
	if got := Judge(evidenceOf(t, jobOf(leaves), "no image")); got.State != Skipped {
		t.Errorf("no image for the old node: %s: %s", got.State, got.Words)
	}
	if got := verdictAfterControl(t, leaves, "exec /usr/local/bin/etcd: exec format error"); got.State != Skipped {
		t.Errorf("another architecture: %s: %s", got.State, got.Words)
	}
	if got := verdictAfterControl(t, leaves, "fatal error: malformed GOMEMLIMIT"); got.State != Failed || !got.Final {
		t.Errorf("etcd's own error: %s: %s", got.State, got.Words)
	}
}

// Such a control ends like one that the scheduler turns away.
func TestAControlWithoutAnAddressKeepsTheFailureOfItsTrial(t *testing.T) {
	f := early(t, nil)
	e := evidenceOf(t, jobOf(f), "crash")
	for _, s := range e.Pods[0].Status.ContainerStatuses {
		if strings.HasPrefix(s.Name, "scratch-") && s.State.Terminated != nil {
			s.State.Terminated.Message = "fatal error: malformed GOMEMLIMIT"
		}
	}
	e.Origins = OriginsOf(f.Set, f.Index, f.Pod, f.ConfigMaps)
	trial := Judge(e)
	f.Earlier = trial.Trial
	full := Judge(Evidence{Job: jobOf(f), Pods: unschedulable(t, "0/3 nodes are available: 1 Too many pods"), Earlier: f.Earlier, Member: f.Pod})
	if trial.State != Undecided || !trial.Flaw || full.State != Failed {
		t.Fatalf("set-up: %+v, %+v", trial, full)
	}
	if control := withoutSandbox(t, f, noAddress, 3); control.State != Failed {
		t.Errorf("%q is forgotten: %s: %s", trial.Words, control.State, control.Words)
	}
}
