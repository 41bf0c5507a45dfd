package kubectl

import (
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func TestDoctorWithANameChecksOnlyThatStatefulSet(t *testing.T) {
	for line, want := range map[string]struct {
		code  int
		words string
	}{
		"doctor":           {2, "db/forgotten"},
		"doctor etcd":      {0, "status etcd -n db"},
		"doctor forgotten": {2, "does not manage db/forgotten"},
		"doctor typo":      {1, "not found"},
		"doctor etcd -A":   {1, "either"},
	} {
		cluster, locked := doctorCluster(func(*installedObjects) {}), newStatefulSet(markConverged)
		locked.Name, locked.Labels = "forgotten", nil
		cluster.add(t, locked)
		code, text := cluster.run(t, strings.Fields(line)...)
		if text = cluster.out.String() + text; code != want.code || !strings.Contains(text, want.words) {
			t.Errorf("%s: exit code %d:\n%s", line, code, text)
		}
	}
}

func TestDoctorNamesACronJobThatNoHookMayRun(t *testing.T) {
	for _, test := range []struct{ listed, allows, want string }{
		{"backup", "etcd", ""},
		{"other", "etcd", "does not list"},
		{"backup", "other", "does not allow"},
	} {
		cluster := doctorCluster(func(o *installedObjects) { withConfigMap(o.set) })
		binding := &admissionv1.ValidatingAdmissionPolicyBinding{}
		binding.Name, binding.Labels = "etcdroll-hooks-db."+test.listed, map[string]string{"app.kubernetes.io/part-of": "etcdroll"}
		binding.Spec.PolicyName, binding.Spec.ParamRef = "etcdroll-hooks-db", &admissionv1.ParamRef{Name: test.listed}
		allows := map[string]string{keys.AnnotationStatefulSet: test.allows}
		cluster.add(t, binding, configMap("hooks: {before: backup}"),
			&batchv1.CronJob{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "backup", Annotations: allows}})
		denyRollFn(cluster, "")
		code, _ := cluster.run(t, "doctor", "-o", "json")
		out := cluster.out.String()
		if code != 0 || !strings.Contains(out, test.want) || strings.Contains(out, "JobRefused") != (test.want != "") {
			t.Errorf("%+v: exit code %d:\n%s", test, code, out)
		}
	}
}
