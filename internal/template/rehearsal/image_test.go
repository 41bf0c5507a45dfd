package rehearsal

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// The tag now names an image without a shell. The member still runs the earlier image.
// Case SS-45 in test/checks/cases.
func TestAMovedTagIsNotItsOwnControl(t *testing.T) {
	digest := "sha256:" + strings.Repeat("a", 64)
	for _, test := range []struct {
		image, imageID string
		want           State
	}{
		{"r.example/etcd:3.5", "r.example/etcd@" + digest, Failed},
		{"r.example:5000/etcd", "docker-pullable://r.example:5000/etcd@" + digest, Failed},
		{"team/etcd:3.5", "docker.io/team/etcd@" + digest, Failed},
		{"r.example/etcd:3.5", digest, Passed},
		{"r.example/etcd:3.5", "docker.io/library/import-1@" + digest, Passed},
	} {
		f := firstFactsOf(t, `{containers: [{name: etcd, image: "`+test.image+`", imagePullPolicy: Always, command: [/bin/sh, -c, "exec etcd"]}]}`)
		f.Pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "etcd", ImageID: test.imageID}}
		result := Result{State: Undecided}
		for result.State == Undecided {
			job, happens := jobOf(f), "no shell"
			if c := job.Spec.Template.Spec.Containers[0]; c.Image == test.image+"@"+digest && c.ImagePullPolicy == corev1.PullIfNotPresent {
				happens = "ok"
			}
			e := evidenceOf(t, job, happens)
			e.Earlier = f.Earlier
			result = Judge(e)
			f.Earlier = result.Trial
		}
		_, notChecked := JobSpec(f)
		hasNote := strings.Contains(strings.Join(notChecked, "; "), "by its tag")
		if result.State != test.want || hasNote != (test.want == Passed) {
			t.Errorf("%s: %s %q, not checked: %q", test.imageID, result.State, result.Words, notChecked)
		}
	}
}

func TestTheRehearsalLearnsTheUserOfTheImage(t *testing.T) {
	const ownUser = "securityContext: {runAsUser: 7}"
	for name, test := range map[string]struct {
		fields               string
		isReported, isChosen bool
		user                 string
		hasNote              bool
	}{
		"the runtime tells":       {"", true, false, "65532", false},
		"it does not":             {"", false, false, "", true},
		"the template has a user": {ownUser, true, false, "", false},
		"admission chooses one":   {"", true, true, "", false},
	} {
		f := changed(t, test.fields)
		job := jobOf(f)
		e := evidenceOf(t, job, "ok")
		pod := &e.Pods[0]
		e.Member, pod.Spec.Containers = f.Pod, job.Spec.Template.Spec.Containers
		if test.isChosen {
			pod.Spec.SecurityContext = &corev1.PodSecurityContext{RunAsUser: new(int64(65532))}
		}
		for i := range pod.Status.ContainerStatuses {
			if test.isReported {
				pod.Status.ContainerStatuses[i].User = &corev1.ContainerUser{Linux: &corev1.LinuxContainerUser{UID: 65532}}
			}
		}
		result := Judge(e)
		if result.State != Passed || result.Trial.User != test.user || strings.Contains(result.Words, "user") != test.hasNote {
			t.Errorf("%s: %+v", name, result)
		}
	}
}
