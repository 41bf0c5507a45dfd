package report

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// readHazards adds the signs that matter even if the pod is Ready.
func (e *Evidence) readHazards(pod *corev1.Pod) {
	signs, etcd := e.signs[pod.Name], podspec.OfPod(pod, podspec.NoConfigMaps).Etcd()
	if etcd.Container == nil {
		return
	}
	signs.PeerURL, _ = etcd.Setting("initial-advertise-peer-urls")
	signs.PeerListeners, _ = etcd.Setting("listen-peer-urls")
	signs.Injected = injectedInto(pod)
	e.signs[pod.Name] = signs
}

func injectedInto(pod *corev1.Pod) string {
	names := func(p *corev1.Pod) (list []string) {
		for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
			list = append(list, c.Name)
		}
		return list
	}
	own := names(podspec.WithoutInjected(pod))
	return strings.Join(slices.DeleteFunc(names(pod), func(name string) bool { return slices.Contains(own, name) }), " ")
}
