package rehearsal

import "testing"

func TestOnlyWhatEachPodOfTheTemplateWouldMeetCountsAgainstIt(t *testing.T) {
	for words, other := range map[string]bool{
		`etcd does not start: flag provided but not defined: -x`:                                     false,
		`container etcd: ErrImageNeverPull: Container image "etcd:v3.6.61" is not present`:           false,
		`MountVolume.SetUp failed for volume "tls" : secret "tls" not found`:                         false,
		`pods "a" is forbidden: violates PodSecurity "baseline:latest": host namespaces`:             false,
		`pods "a" is forbidden: error looking up service account db/x: serviceaccount "x" not found`: false,
		`admission webhook "images" denied the request: not signed`:                                  false,
		`pods "a" is forbidden: exceeded quota: pods`:                                                true,
		`Internal error occurred: failed calling webhook "inject": service "istiod" not found`:       true,
		`0/3 nodes are available: 1 node(s) were unschedulable`:                                      true,
		`Failed to create pod sandbox: no IP addresses available`:                                    true,
		`the pod was deleted before its result was read`:                                             true,
	} {
		if got := HasOtherCause(Stuck, words); got != other {
			t.Errorf("%s: has another cause: %t", words, got)
		}
	}
}
