package install

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// The function runs in the namespace home, and the trigger watches all namespaces.
func TestOnlyAListThatWasReadProvesThatTheFunctionRefusesANamespace(t *testing.T) {
	for name, c := range map[string]struct {
		function corev1.Container
		want     bool
	}{
		"no list":                 {want: true},
		"a flag":                  {function: corev1.Container{Args: []string{"--namespaces=other"}}, want: true},
		"a flag in two arguments": {function: corev1.Container{Args: []string{"--namespaces", "db"}}},
		"a reference":             {function: corev1.Container{Args: []string{"--namespaces=$(LIST)"}}},
		"envFrom":                 {function: corev1.Container{EnvFrom: []corev1.EnvFromSource{{}}}},
		"a Secret": {function: corev1.Container{Env: []corev1.EnvVar{
			{Name: "ETCDROLL_NAMESPACES", ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{}}}}}},
	} {
		in := &Installation{Namespace: "home", Pods: map[string]corev1.PodSpec{FunctionName: {Containers: []corev1.Container{c.function}}}}
		var err error
		if in.functionSettings, err = in.readSettings(t.Context(), FunctionName); err != nil {
			t.Fatal(err)
		}
		if got := in.FunctionRefuses("db"); got != c.want || in.FunctionRefuses("home") && name == "no list" {
			t.Errorf("%s: refuses db %t, and its own namespace %t", name, got, in.FunctionRefuses("home"))
		}
	}
}
