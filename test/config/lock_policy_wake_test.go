package config

import (
	"testing"

	"github.com/etcdroll/etcdroll/test/chaos/fault"
)

// checkPartitionsOfWakes is for the mutating policy. The manifest of the wake has the partition 3.
func checkPartitionsOfWakes(t *testing.T, ns string) {
	forEachWake(t, ns, func(m manifest, noPods bool) {
		want := int32(3)
		if noPods {
			want = 0
		}
		if got := partitionAfter(m.t, shared.Client, ns, m.Name, scaleWith("3", "3")); got != want {
			m.t.Errorf("%s: the partition is %d, want %d", m.Name, got, want)
		}
	})
}

// checkAnswersToWakes is for the validating policy, which never refuses a locked wake.
func checkAnswersToWakes(t *testing.T, ns string) {
	forEachWake(t, ns, func(m manifest, noPods bool) {
		checkAnswer(m.t, dryRun(m.t, shared.Client, ns, m.Name, scaleWith("3", "3")), "")
		if err := dryRun(m.t, shared.Client, ns, m.Name, scaleWith("3", "0")); (err == nil) != noPods {
			m.t.Errorf("%s: the answer to an unlocked wake is %v; it may be allowed: %v", m.Name, err, noPods)
		}
	})
}

// forEachWake calls check for each state in which a wake can find a StatefulSet with 0 replicas. noPods says whether
// a policy may rely on it that no pod exists.
func forEachWake(t *testing.T, ns string, check func(m manifest, noPods bool)) {
	if !shared.OnNodes() {
		t.Skip("a test cannot freeze the controllers of this cluster")
	}
	create := func(name string, replicas int32) manifest {
		m := newManifest(t, ns, name).withPartition(3)
		m.Spec.Replicas = &replicas
		must(t, m.try("create"))
		return m
	}
	asleep, changed, flapped := create("asleep", 0), create("just-changed", 0), create("scaled-up-and-down", 0)
	stopping := create("scaling-down", 3)
	for _, m := range []manifest{asleep, changed, flapped} {
		m.waitForStatus(0)
	}
	stopping.waitForStatus(3)
	stopping.kubectl("patch", "pod", "scaling-down-0", "--patch", `{"metadata":{"finalizers":["example.com/hold"]}}`)
	defer stopping.kubectl("patch", "pod", "scaling-down-0", "--patch", `{"metadata":{"finalizers":null}}`)
	stopping.kubectl("scale", "statefulset", stopping.Name, "--replicas=0")
	stopping.waitForStatus(1)

	thaw, err := fault.FreezeControllers()
	must(t, err)
	defer func() { must(t, thaw()) }()
	changed.patch(shared.Client, partitionTo("0")) // as etcdroll does
	changed.patch(shared.Client, newTemplate)
	flapped.kubectl("scale", "statefulset", flapped.Name, "--replicas=3")
	flapped.kubectl("scale", "statefulset", flapped.Name, "--replicas=0")
	unseen := create("never-seen", 0)
	unseen.patch(shared.Client, partitionTo("0"))

	check(asleep, true)
	check(changed, true)
	check(flapped, false)
	check(stopping, false)
	check(unseen, false)
}

// waitForStatus waits until Kubernetes has seen the last change, and counts this many pods.
func (m manifest) waitForStatus(pods int32) {
	m.t.Helper()
	eventually(m.t, "the status of "+m.Name+" does not have the expected pods", func() bool {
		s := m.live()
		return s.Status.ObservedGeneration == s.Generation && s.Status.Replicas == pods
	})
}

func (m manifest) kubectl(args ...string) {
	m.t.Helper()
	_, err := shared.Kubectl(m.t.Context(), nil, append(args, "--namespace", m.Namespace)...)
	must(m.t, err)
}
