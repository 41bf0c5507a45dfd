package manifest

import (
	"regexp"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

var sourceComment = regexp.MustCompile(`(?m)^# Source: ([\w./-]+/templates/)`)

// helmTemplate returns the folder that Helm names above an object, such as shop/charts/etcd/templates/, or "".
func helmTemplate(text string) string {
	return append(sourceComment.FindStringSubmatch(text[:min(len(text), 4<<10)]), "", "")[1]
}

// IsFromChart reports whether Helm has rendered this Secret of the files.
func (o Objects) IsFromChart(secret *corev1.Secret) bool {
	e := o.byID[id{kindSecret, secret.Namespace, secret.Name}]
	return e != nil && e.template != "" || secret.Labels["app.kubernetes.io/managed-by"] == "Helm" || secret.Labels["helm.sh/chart"] != ""
}

// ValuesPrefix returns what the Helm values for the StatefulSet begin with: "etcd." for the sub-chart etcd, and ""
// for the chart itself. known is false if the files do not say which chart made the StatefulSet.
func (o Objects) ValuesPrefix(set *appsv1.StatefulSet) (prefix string, known bool) {
	e := o.byID[id{kindStatefulSet, set.Namespace, set.Name}]
	if e == nil || e.template == "" {
		return "", false
	}
	for path := strings.Split(e.template, "/")[1:]; len(path) > 2 && path[0] == "charts"; path = path[2:] {
		prefix += path[1] + "."
	}
	return prefix, true
}
