package fn

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
)

const (
	firstMember  = "rehearsal, before, restart etcd-2, after-each etcd-2"
	otherMembers = "rehearsal, restart etcd-1, after-each etcd-1, rehearsal, restart etcd-0, after-each etcd-0"
	wholeRollout = firstMember + ", " + otherMembers
)

// jobScenarios say what people do during a rollout, and which Jobs and restarts must follow.
var jobScenarios = map[string]struct {
	play  func(*jobCluster)
	story string
}{
	"undisturbed": {func(*jobCluster) {}, wholeRollout},
	"new template during a hook": {func(c *jobCluster) {
		c.runUntilJob("before")
		c.StatefulSet.Status.UpdateRevision = "etcd-c"
	}, "rehearsal, before, " + wholeRollout},
	"revert during a rehearsal": {func(c *jobCluster) {
		c.runUntilJob("rehearsal")
		c.StatefulSet.Status.UpdateRevision = fixture.OldRevision
	}, "rehearsal"},
	"pause during a hook": {func(c *jobCluster) {
		c.runUntilJob("before")
		c.StatefulSet.Annotations[keys.AnnotationPaused] = "true"
		c.runUntil(nil)
		c.wantStatus(rollout.PhasePaused, rollout.ReasonPaused, "", 0)
		delete(c.StatefulSet.Annotations, keys.AnnotationPaused)
	}, wholeRollout},
	"resume after the last hook has failed": {func(c *jobCluster) {
		c.failing = "after-each etcd-0"
		c.runUntil(nil)
		c.wantStatus(rollout.PhaseHalted, rollout.ReasonHookFailed, "container check ended with exit code 2", 1)
		c.StatefulSet.Annotations[keys.AnnotationResume] = c.observed().Status.HaltID
	}, wholeRollout + ", after-each etcd-0"},
	"revert after a failed hook": {func(c *jobCluster) {
		c.failing = "after-each etcd-2"
		c.runUntil(nil)
		c.wantStatus(rollout.PhaseHalted, rollout.ReasonHookFailed, "BackoffLimitExceeded", 1)
		c.StatefulSet.Status.UpdateRevision = fixture.OldRevision
	}, firstMember + ", " + firstMember},
}

// playWithFault plays the scenario, and calls fault at each checkpoint, with its number. It returns how many
// checkpoints were passed until the last act of a person, and until the end.
func playWithFault(t *testing.T, name string, fault func(c *jobCluster, checkpoint int)) (untilLastAct, all int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { // so that a busy machine cannot use up the time for a write
		c, scenario := newJobCluster(t), jobScenarios[name]
		c.checkpoint = func(string) {
			all++
			fault(c, all)
		}
		scenario.play(c)
		untilLastAct = all
		c.runUntil(nil)
		c.wantStatus(rollout.PhaseConverged, "", "", 0)
		story := strings.Join(c.story, ", ")
		if c.hookWasDelayed() {
			story = strings.Replace(story, "before, rehearsal, restart", "before, restart", 1)
		}
		if story != scenario.story {
			t.Fatalf("\n got %s\nwant %s", story, scenario.story)
		}
	})
	return untilLastAct, all
}

// hookWasDelayed says that a hooks.before was created so long after the Job before it that Karpenter has removed the
// rehearsal's node. A function that dies can cause that, and the rehearsal is then rightly repeated.
func (c *jobCluster) hookWasDelayed() bool {
	for i, job := range c.created[1:] {
		delay := job.CreationTimestamp.Sub(c.created[i].CreationTimestamp.Time)
		if job.Labels[keys.LabelJob] == "before" && delay > 15*time.Second {
			return true
		}
	}
	return false
}

// The rollout runs once for each checkpoint, at which the process then dies. In a disturbed rollout, only the
// checkpoints near the disturbance are new.
// Case SS-42 in test/checks/cases.
func TestAKilledFunctionCreatesNoJobTwiceAndLeavesNone(t *testing.T) {
	const near = 20
	stride := 1
	if testing.Short() {
		stride = 11
	}
	for name := range jobScenarios {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first := 1
			lastAct, last := playWithFault(t, name, func(*jobCluster, int) {})
			if lastAct > 0 {
				first, last = max(1, lastAct-near), min(last, lastAct+near)
			}
			for at := first; at <= last; at += stride {
				playWithFault(t, name, func(_ *jobCluster, checkpoint int) {
					if checkpoint == at {
						t.Logf("killed at checkpoint %d", at)
						panic(errKilled)
					}
				})
			}
		})
	}
}

// At every seventh checkpoint, a second process handles an event before the first goes on.
// Case SS-42 in test/checks/cases.
func TestTwoFunctionsCreateNoJobTwiceAndLeaveNone(t *testing.T) {
	const every = 7 // more than the checkpoints of one event, so that the second process is not overtaken too
	for name := range jobScenarios {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for offset := range every {
				playWithFault(t, name, func(c *jobCluster, checkpoint int) {
					if checkpoint%every == offset {
						c.send(divergedEvent())
					}
				})
			}
		})
	}
}

func TestWithoutTheSettingsNoRequestIsAboutJobs(t *testing.T) {
	c := newJobCluster(t)
	c.ConfigMaps["roll"].Data["config.yaml"] = "cooldownSeconds: 0"
	c.runUntil(nil)
	c.wantStatus(rollout.PhaseConverged, "", "", 0)
	if slices.ContainsFunc(c.Calls, func(call string) bool { return strings.Contains(call, "job") }) {
		t.Errorf("calls: %v", c.Calls)
	}
	for _, p := range c.patches {
		if body := strings.ToLower(string(p.Body)); strings.Contains(body, "job") || strings.Contains(body, "aftereach") {
			t.Errorf("patch %s", p.Body)
		}
	}
}

// Case SS-44 in test/checks/cases.
func TestAJobThatCannotStartBlocksUntilTheCauseIsGone(t *testing.T) {
	always := func(err error) []error { return slices.Repeat([]error{err}, 1000) }
	refusal := func(words string) error {
		return apierrors.NewForbidden(batchv1.Resource("jobs"), "", errors.New(words))
	}
	for words, cause := range map[string]func(*jobCluster){
		"the CronJob does not exist": func(c *jobCluster) { delete(c.cronJobs, "backup") },
		"kubectl -n db annotate cronjob backup --overwrite etcdroll.dev/statefulset=etcd-b,etcd": func(c *jobCluster) {
			c.cronJobs["backup"].Annotations[keys.AnnotationStatefulSet] = "etcd-b"
		},
		"cannot start: set jobs: true": func(c *jobCluster) { c.Fails["try job"] = always(refusal(`User "fn" cannot create resource "jobs"`)) },
		"add backup to cronJobs": func(c *jobCluster) {
			c.Fails["get cronjob"] = always(refusal(`User "fn" cannot get resource "cronjobs"`))
		},
		"the policy says no":     func(c *jobCluster) { c.Fails["try job"] = always(refusal("the policy says no")) },
		"the webhook is down":    func(c *jobCluster) { c.Fails["try job"] = always(errors.New("the webhook is down")) },
		"etcd-2: set jobs: true": func(c *jobCluster) { c.Fails["list pods"] = always(forbidden("pods")) },
	} {
		t.Run(words, func(t *testing.T) {
			c := newJobCluster(t)
			cause(c)
			c.runUntil(func() bool { return c.observed().Blocked() })
			writes, since := len(c.patches), c.Now
			c.runUntil(func() bool { return c.Now.Sub(since) > time.Minute })
			c.wantStatus(rollout.PhaseBlocked, rollout.ReasonJobRefused, words, len(c.jobs))
			if denied := c.observed().Record.Jobs.Denied; denied != (words == "add backup to cronJobs" || words == "cannot start: set jobs: true") {
				t.Errorf("the record says that a permission is missing: %t", denied)
			}
			if len(c.patches) != writes || c.newPods > 0 {
				t.Fatalf("%d more writes and %d restarts while blocked", len(c.patches)-writes, c.newPods)
			}
			c.cronJobs, c.Fails = newJobCluster(t).cronJobs, nil
			c.runUntil(nil)
			// While the hook could not start, the first rehearsal has become old.
			if story := strings.Replace(strings.Join(c.story, ", "), "before, rehearsal", "before", 1); story != wholeRollout {
				t.Error(story)
			}
		})
	}
}

func TestAFailedRehearsalBlocksAndIsTriedAgain(t *testing.T) {
	c := newJobCluster(t)
	c.failing = "rehearsal"
	c.runUntil(func() bool { return c.observed().Blocked() })
	since := c.Now
	c.runUntil(func() bool { return c.Now.Sub(since) > 4*time.Minute })
	c.wantStatus(rollout.PhaseBlocked, rollout.ReasonRehearsalFailed, "flag provided but not defined: -x", 0)
	c.runUntil(nil)
	summary := c.observed().Record.Last()
	if story := strings.Join(c.story, ", "); story != "rehearsal, "+wholeRollout || len(summary.Stops) != 1 || summary.Jobs.Rehearsals != 3 {
		t.Errorf("%s; history %+v", story, summary)
	}
}

func TestTheJobOfAnotherOwnerProvesNothingAndStays(t *testing.T) {
	c := newJobCluster(t)
	c.Fails["create job"] = []error{errors.New("connection reset")}
	c.runUntil(func() bool { return c.Count("create job") == 1 })
	other := &batchv1.Job{}
	other.Name, other.UID = c.observed().Record.Jobs.Current.Name, "another"
	c.jobs[other.Name] = other
	c.runUntil(func() bool { return c.observed().Blocked() })
	c.wantStatus(rollout.PhaseBlocked, rollout.ReasonJobRefused, "already exists", 1)
}

func TestTheJobOfAHookIsMadeFromItsCronJob(t *testing.T) {
	c := newJobCluster(t)
	spec := &c.cronJobs["check"].Spec.JobTemplate.Spec
	spec.Suspend, spec.TTLSecondsAfterFinished, spec.ActiveDeadlineSeconds = new(true), new(int32(0)), new(int64(70))
	c.runUntilJob("after-each etcd-2")
	before, after := c.created[1], c.created[2]
	if *before.Spec.ActiveDeadlineSeconds != 3600 || *after.Spec.ActiveDeadlineSeconds != 70 || after.Spec.Suspend != nil || *after.Spec.TTLSecondsAfterFinished != 86400 {
		t.Errorf("specs %+v and %+v", before.Spec, after.Spec)
	}
	if c.created[0].Spec.ActiveDeadlineSeconds == nil {
		t.Error("a stuck rehearsal would never end")
	}
	pod := after.Spec.Template
	if after.Labels[keys.LabelCronJob] != "check" || after.Annotations[keys.AnnotationStatefulSet] != "etcd" || pod.Spec.Containers[0].Name != "check" ||
		pod.Labels[keys.LabelJob] != "after-each" || pod.Annotations[keys.AnnotationRevision] != fixture.NewRevision {
		t.Errorf("Job %+v", after)
	}
}

func TestTheHistoryNamesTheJobOfEachHook(t *testing.T) {
	c := newJobCluster(t)
	c.runUntil(nil)
	if summary := c.observed().Record.Last(); summary.Jobs.BeforeJob != c.created[1].Name || summary.Pods[2].AfterEachJob != c.created[2].Name {
		t.Errorf("history %+v", summary)
	}
}
