package safetext

import (
	"fmt"
	"strings"
	"testing"
)

func TestACutKeepsEachCauseOfAList(t *testing.T) {
	podSecurity := `pods "` + strings.Repeat("long-", 11) + `1" is forbidden: violates PodSecurity "restricted:latest": ` +
		`allowPrivilegeEscalation != false (containers "etcd", "backup" must set securityContext.allowPrivilegeEscalation=false), ` +
		`unrestricted capabilities (containers "etcd", "backup" must set securityContext.capabilities.drop=["ALL"]), ` +
		`runAsNonRoot != true (pod or containers "etcd", "backup" must set securityContext.runAsNonRoot=true), ` +
		`seccompProfile (pod or containers "etcd", "backup" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")`
	const scheduler = "0/9 nodes are available: 1 Insufficient cpu, 1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }, " +
		"2 node(s) didn't match pod anti-affinity rules, 2 node(s) had volume node affinity conflict, 3 node(s) were unschedulable."
	for text, causes := range map[string][]string{
		podSecurity: {"violates PodSecurity", "allowPrivilegeEscalation", "unrestricted capabilities", "runAsNonRoot", "seccompProfile"},
		scheduler:   {"Insufficient cpu", "control-plane", "anti-affinity", "volume node affinity", "unschedulable"},
	} {
		for _, length := range []int{150, 300, 600} {
			got := EachCause(text, length)
			for _, cause := range causes {
				if !strings.Contains(got, cause) || len(got) > max(length, 300) {
					t.Errorf("cut to %d, for %q: %s", length, cause, got)
				}
			}
		}
	}
}

func TestAListOfAnyLengthIsCut(t *testing.T) {
	for _, count := range []int{1, 12, 100, 1000} {
		if got := EachCause(strings.Repeat(fmt.Sprintf("%s (a b), ", strings.Repeat("wörd ", 20)), count), 150); len([]rune(got)) > 600 {
			t.Errorf("%d causes take %d characters", count, len(got))
		}
	}
}

func TestARefusalSurvivesOneCutAfterAnother(t *testing.T) {
	text := `the rehearsal of the new template for etcd-2 has failed, so no member restarts: Error creating: pods "` +
		strings.Repeat("long-", 11) + `1" is forbidden: violates PodSecurity "baseline:latest": non-default capabilities ` +
		`(containers "etcd", "backup" must not include "NET_ADMIN", "SYS_ADMIN" in securityContext.capabilities.add). Correct it.`
	for _, text := range []string{text, text[strings.Index(text, "Error") : strings.LastIndex(text, ")")+1]} {
		for _, length := range []int{600, 300, 150} {
			if text = EachCause(text, length); !strings.Contains(text, `violates PodSecurity "baseline:latest": non-default`) {
				t.Errorf("cut to %d: %s", length, text)
			}
		}
	}
}
