package rehearsal

import (
	"strings"
	"testing"
)

// Case SS-46 in test/checks/cases.
func TestOnlyAContainerThatCannotStartIsUnconfined(t *testing.T) {
	for setting, word := range map[string]string{
		`seccompProfile: {type: Unconfined}`:  "Unconfined",
		`appArmorProfile: {type: Unconfined}`: "Unconfined",
		`seLinuxOptions: {type: spc_t}`:       "spc_t",
	} {
		context := `securityContext: {` + setting + `}`
		for _, template := range []string{
			`{containers: [{name: etcd, command: [sh, -c, etcd], ` + context + `}]}`,
			`{containers: [{name: etcd, command: [sh, -c, etcd]}], ` + context + `}`,
		} {
			pod := jobOf(firstFactsOf(t, template)).Spec.Template.Spec
			if pod.Containers[0].Command[0] != PullOnly || strings.Contains(pod.SecurityContext.String(), word) {
				t.Errorf("%s: Pod Security would not see it, or each container has it", template)
			}
			for _, c := range pod.Containers {
				if has := strings.Contains(c.SecurityContext.String(), word); has != (c.Command[0] == PullOnly) {
					t.Errorf("%s: container %s has it: %t", template, c.Name, has)
				}
			}
		}
	}
}
