package rehearsal

import "testing"

const etcdAndSidecar = `{containers: [{name: etcd, image: main, command: [etcd]}, {name: side, image: old.example/side}]}`

// Case SS-45 in test/checks/cases.
func TestANewPolicyAgainstAnUnchangedSidecarBlocks(t *testing.T) {
	const refusal = `{involvedObject: {uid: job}, reason: FailedCreate,
		message: "admission webhook p.example denied the request: old.example/side is foreign"}`
	f := factsOf(t, etcdAndSidecar)
	f.Optional, f.Earlier.Stage = true, stageDue
	checkJudge(t, jobOf(f), nil, refusal, Stuck, "old.example/side is foreign")
	checkJudge(t, jobOf(f.WithoutTrial("no room")), nil, refusal, Stuck, "old.example/side is foreign")
}

func TestAnUnchangedSidecarIsAdmittedAndNeverStarted(t *testing.T) {
	f := factsOf(t, etcdAndSidecar)
	f.Earlier.Stage = stageDue
	first := jobOf(f)
	old, _ := OldJobSpec(f)
	if len(first.Spec.Template.Spec.SchedulingGates) == 0 || len(old.Template.Spec.SchedulingGates) == 0 {
		t.Fatal("the pod with the sidecar could start")
	}
	result := Judge(Evidence{Job: first, Pods: podWith(t, "", "phase: Pending"), Earlier: f.Earlier})
	if result.State != Undecided || result.Flaw {
		t.Fatalf("%+v", result)
	}
	f.Earlier = result.Trial
	second := jobOf(f).Spec.Template
	if len(second.Spec.SchedulingGates) > 0 || !HasTrial(&second) {
		t.Errorf("the next Job does not start etcd: %+v", second)
	}
	for _, c := range second.Spec.Containers {
		if c.Name == "side" {
			t.Error("the next Job has the sidecar")
		}
	}
}

func TestAdmissionIsAskedAgainForTheNextMember(t *testing.T) {
	f := factsOf(t, etcdAndSidecar)
	f.Earlier.Admitted = true
	const ended = `{terminated: {exitCode: 0}}`
	result := Judge(Evidence{Job: jobOf(f), Pods: podWith(t, "own", statuses(ended, ended)), Earlier: f.Earlier})
	f.Earlier = result.Trial
	if result.State != Passed || len(jobOf(f).Spec.Template.Spec.SchedulingGates) == 0 {
		t.Errorf("%+v", result)
	}
}

func TestEtcdAloneNeedsNoJobForAdmission(t *testing.T) {
	f := factsOf(t, `{containers: [{name: etcd, image: main, command: [etcd]}]}`)
	f.Earlier.Stage = stageDue
	if gates := jobOf(f).Spec.Template.Spec.SchedulingGates; len(gates) > 0 {
		t.Error(gates)
	}
}
