package kubectl

import (
	"encoding/json"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

func TestAnAdoptionFitsOneScreenAndLosesNoFinding(t *testing.T) {
	for name, edit := range map[string]func(*appsv1.StatefulSet){
		"two warnings": func(*appsv1.StatefulSet) {},
		"five warnings": func(set *appsv1.StatefulSet) {
			pod := &set.Spec.Template
			pod.Labels[keys.LabelManaged] = "true"
			pod.Spec.Containers[0].LivenessProbe = &corev1.Probe{}
			pod.Spec.Containers[0].LivenessProbe.Exec = &corev1.ExecAction{Command: strings.Fields("etcdctl endpoint health")}
			pod.Spec.Containers[0].Image = "bitnami/etcd:3.6.16"
		},
	} {
		t.Run(name, func(t *testing.T) {
			set := unmanagedStatefulSet()
			edit(set)
			adopt := func(flags ...string) string {
				cluster := clusterWithEtcdroll(set.DeepCopy())
				if code, text := cluster.run(t, append([]string{"adopt", "etcd"}, flags...)...); code != plugin.ExitDone {
					t.Fatal(text)
				}
				return cluster.out.String()
			}
			screen, wide, rows := adopt(), adopt("-o", "wide"), 0
			for line := range strings.Lines(screen) {
				rows += (len(strings.TrimSuffix(line, "\n")) + 79) / 80
			}
			if rows > 24 || !strings.Contains(screen, "-o wide") || !strings.Contains(wide, "port 2379") {
				t.Errorf("%d rows:\n%s\nwith -o wide:\n%s", rows, screen, wide)
			}
			var report struct{ Findings []check.Finding }
			if err := json.Unmarshal([]byte(adopt("-o", "json")), &report); err != nil || len(report.Findings) < 4 {
				t.Fatal(err, report)
			}
			for _, f := range report.Findings {
				isNamed := f.Severity == check.Note && strings.Contains(screen, string(f.Code))
				if !isNamed && !strings.Contains(screen, f.What) || !strings.Contains(wide, f.Remedy) {
					t.Errorf("%s is lost:\n%s", f.Code, screen)
				}
			}
		})
	}
}
