package install

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// Settings has the environment variables and the flags of a program, such as ETCDROLL_SINK and --sink.
type Settings map[string]string

// Unreadable is the value of a setting that the user cannot read.
const Unreadable = "?"

// readSettings reads the settings of the trigger or the function from its pod template.
func (in *Installation) readSettings(ctx context.Context, program string) (Settings, error) {
	s := Settings{}
	for _, container := range in.Pods[program].Containers {
		for _, variable := range container.Env {
			value, err := readVariable(ctx, in.cluster, in.Namespace, variable)
			if err != nil {
				return nil, err
			}
			s[variable.Name] = value
		}
		for _, argument := range container.Args {
			name, value, _ := strings.Cut(strings.TrimLeft(argument, "-"), "=")
			s["--"+name] = value
		}
	}
	return s, nil
}

// readVariable returns the value that an environment variable has in a pod of the namespace. The
// Deployment may only refer to the value.
func readVariable(ctx context.Context, c *plugin.Cluster, namespace string, variable corev1.EnvVar) (string, error) {
	from := variable.ValueFrom
	switch {
	case from == nil:
		return variable.Value, nil
	case from.FieldRef != nil && from.FieldRef.FieldPath == "metadata.namespace":
		return namespace, nil
	case from.ConfigMapKeyRef != nil:
		configMap, err := c.Client.CoreV1().ConfigMaps(namespace).Get(ctx, from.ConfigMapKeyRef.Name, metav1.GetOptions{})
		if err == nil {
			return configMap.Data[from.ConfigMapKeyRef.Key], nil
		}
		if !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
			return "", plugin.WithRemedy("read the settings of etcdroll", err)
		}
	}
	return Unreadable, nil
}

// first returns the value of the first name that is set. The callers name the flag first and then its
// variables, because the trigger prefers them in this order.
func (s Settings) first(names ...string) string {
	for _, name := range names {
		if s[name] != "" {
			return strings.ReplaceAll(s[name], "$(POD_NAMESPACE)", s["POD_NAMESPACE"]) // Kubernetes does the same; config/knative needs it
		}
	}
	return ""
}

// ReviewsEvictions reports whether the trigger serves the webhook for evictions, which is optional.
func (s Settings) ReviewsEvictions() bool {
	return s.first("--listen-evictions", "ETCDROLL_LISTEN_EVICTIONS") != ""
}

// Namespaces returns the list of the trigger. It is empty if the trigger watches all namespaces, and has only
// Unreadable if the user cannot read it.
func (s Settings) Namespaces() []string {
	return strings.FieldsFunc(s.first("--namespaces", "ETCDROLL_NAMESPACES"), func(r rune) bool { return r == ',' || r == ' ' })
}

// Watches reports whether the trigger watches the namespace.
func (s Settings) Watches(namespace string) snapshot.Answer {
	switch list := s.Namespaces(); {
	case slices.Contains(list, Unreadable):
		return snapshot.Unknown
	case len(list) == 0 || slices.Contains(list, namespace):
		return snapshot.Yes
	}
	return snapshot.No
}

// FunctionRefuses reports whether the function is known to refuse the events about a namespace that the trigger watches.
// Unlike the trigger, the function takes an empty list for its own namespace.
func (in *Installation) FunctionRefuses(namespace string) bool {
	list := in.functionSettings.first("--namespaces", "ETCDROLL_NAMESPACES")
	pod, wasRead := in.Pods[FunctionName]
	flag, hasFlag := in.functionSettings["--namespaces"]
	hasEnvFrom := slices.ContainsFunc(pod.Containers, func(c corev1.Container) bool { return len(c.EnvFrom) > 0 })
	setElsewhere := hasFlag && flag == "" || list == "" && hasEnvFrom || strings.Contains(list, "$(")
	if !wasRead || list == Unreadable || setElsewhere {
		return false
	}
	allowed := strings.Split(strings.ReplaceAll(cmp.Or(list, in.Namespace), " ", ""), ",")
	return in.Settings.Watches(namespace) == snapshot.Yes && !slices.Contains(allowed, namespace) && !slices.Contains(allowed, "*")
}

// rehearses reports whether the function makes rehearse the default.
func (in *Installation) rehearses() bool {
	value, hasFlag := in.functionSettings["--rehearse"]
	on, _ := strconv.ParseBool(in.functionSettings.first("--rehearse", "ETCDROLL_REHEARSE"))
	return on || hasFlag && value == ""
}

// Sink returns the address to which the trigger sends its events.
func (s Settings) Sink() string { return s.first("--sink", "K_SINK", "ETCDROLL_SINK") }

// ElectsLeader reports whether the trigger works only while it holds the Lease.
func (s Settings) ElectsLeader() bool {
	return s.first("--leader-elect", "ETCDROLL_LEADER_ELECT") != "false"
}
