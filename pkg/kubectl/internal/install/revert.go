package install

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// Revert says how to bring back an earlier template, whose number is 0 if it is unknown. A tool that owns the
// StatefulSet would undo the work of kubectl.
func Revert(set metav1.Object, number int64) advice.Advice {
	switch by := installerOf(set); {
	case by.tool == flux, by.tool == argoCD:
		return advice.Say("Revert the change in the source from which " + by.name + " applies it.")
	case by.tool == pulumi:
		return advice.Say("Revert the change in your Pulumi program, and run pulumi up.")
	case by.tool == helm:
		return advice.Say("Revert the change in the Helm release " + plugin.ShellWord(by.release) + ", with helm upgrade or helm rollback.")
	case number == 0: // a plain undo may lead to another bad template
		return advice.Say("Revert the template.").Run("To list the earlier ones", "kubectl rollout history statefulset NAME")
	}
	return advice.Say("").Run("To revert the template", fmt.Sprintf("kubectl rollout undo statefulset NAME --to-revision=%d", number))
}
