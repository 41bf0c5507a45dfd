package revisions

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func withContainer(c corev1.Container) corev1.PodTemplateSpec {
	c.Name, c.Command = "etcd", []string{"etcd"}
	return corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{c}}}
}

func withWords(args ...string) corev1.PodTemplateSpec {
	return withContainer(corev1.Container{Args: args})
}

func withVariables(env ...corev1.EnvVar) corev1.PodTemplateSpec {
	return withContainer(corev1.Container{Env: env})
}

func TestAChangeNamesFreeTextAndShowsOnlyTheValuesOfEtcdsFlags(t *testing.T) {
	probe := func(handler corev1.ProbeHandler) corev1.PodTemplateSpec {
		return withContainer(corev1.Container{LivenessProbe: &corev1.Probe{ProbeHandler: handler}})
	}
	command := func(word string) corev1.PodTemplateSpec {
		return probe(corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: []string{"check", "--name=" + word}}})
	}
	header := func(value string) corev1.PodTemplateSpec {
		return probe(corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{HTTPHeaders: []corev1.HTTPHeader{{Name: "X", Value: value}}}})
	}
	request := func(path string) corev1.PodTemplateSpec {
		return probe(corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Path: path}})
	}
	variable := func(value string) corev1.PodTemplateSpec {
		return withVariables(corev1.EnvVar{Name: "A", Value: value})
	}
	for want, pair := range map[string][2]corev1.PodTemplateSpec{
		"args[--data-dir]: /a -> /b":                         {withWords("--data-dir=/a"), withWords("--data-dir=/b")},
		"args[0]: /a -> /b":                                  {withWords("--data-dir", "/a"), withWords("--data-dir", "/b")},
		"args[--discovery-proxy]: a -> http://me:(hidden)@b": {withWords("--discovery-proxy=a"), withWords("--discovery-proxy=http://me:sesame@b")},
		"args[--discovery]":                                  {withWords("--discovery=a"), withWords("--discovery=http://b/sesame")},
		"env[A...] (added)":                                  {withVariables(), withVariables(corev1.EnvVar{Name: "A=se]same"})},
		"args (added)":                                       {withWords(), withWords("a", "b", "--login=sesame")},
		"livenessProbe.httpGet.path: /a -> /a?(hidden)":      {request("/a"), request("/a?key=sesame")},
		"args[--discovery-password]":                         {withWords("--discovery-password=a"), withWords("--discovery-password=b")},
		"args[--discovery-user] (added)":                     {withWords(), withWords("--discovery-user=me:sesame")},
		"args[--login] (removed)":                            {withWords("a", "--login=sesame"), withWords("a")},
		"args[0]":                                            {withWords("--login", "a"), withWords("--login", "b")},
		"args[0] (added)":                                    {withWords("--x"), withWords("--x", "--name=a\t--login=sesame")},
		"args[1]":                                            {withWords("-c", "login\na"), withWords("-c", "login\nb")},
		"env[A].value":                                       {variable("a"), variable("b")},
		"livenessProbe.exec.command[--name]":                 {command("a"), command("b")},
		"livenessProbe.httpGet.httpHeaders[X].value":         {header("a"), header("b")},
	} {
		if got := fmt.Sprint(Differences("", pair[0], pair[1])); got != "[.spec.containers[etcd]."+want+"]" {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAChangeNamesAnOrderAndAnEmptyValue(t *testing.T) {
	a, b, c := corev1.EnvVar{Name: "A"}, corev1.EnvVar{Name: "B"}, corev1.EnvVar{Name: "C"}
	var plain corev1.PodTemplateSpec
	withSpec := func(spec corev1.PodSpec) corev1.PodTemplateSpec { return corev1.PodTemplateSpec{Spec: spec} }
	restarted := metav1.ObjectMeta{Annotations: map[string]string{"kubectl.kubernetes.io/restartedAt": "noon"}}
	for want, pair := range map[string][2]corev1.PodTemplateSpec{
		"[.spec.containers[etcd].env (reordered)]":      {withVariables(a, b), withVariables(b, a)},
		"[.spec.containers[etcd].env[B] (added)]":       {withVariables(a, c), withVariables(a, b, c)},
		"[.spec.nodeSelector.db: (not set) -> (empty)]": {plain, withSpec(corev1.PodSpec{NodeSelector: map[string]string{"db": ""}})},
		"[.spec.affinity: {} -> (not set)]":             {withSpec(corev1.PodSpec{Affinity: &corev1.Affinity{}}), plain},
		"[]":                                            {{ObjectMeta: restarted}, plain},
	} {
		if got := fmt.Sprint(Differences("", pair[0], pair[1])); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAnotherContainerShowsNoFlagAndComesOrGoesInOneLine(t *testing.T) {
	withCurl := func(login string) corev1.PodTemplateSpec {
		template := withWords()
		template.Spec.InitContainers = []corev1.Container{{Name: "ask", Image: "curl", Command: []string{"curl", "--proxy", login}}}
		return template
	}
	for want, pair := range map[string][2]corev1.PodTemplateSpec{
		"[.spec.initContainers[ask].command[1]]": {withCurl("me:open@proxy"), withCurl("me:sesame@proxy")},
		"[.spec.initContainers[ask] (added)]":    {withWords(), withCurl("me:sesame@proxy")},
		"[.spec.initContainers[ask] (removed)]":  {withCurl("me:sesame@proxy"), withWords()},
	} {
		if got := fmt.Sprint(Differences("", pair[0], pair[1])); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
