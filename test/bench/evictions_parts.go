package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

const partsSelector = "app.kubernetes.io/name in (etcdroll-trigger,etcdroll-roll-fn)"

// part is a trigger or the function.
type part struct {
	Name              string
	PeakMiB, LimitMiB float64
	Restarts          int

	pod string
	pid int
}

// findParts returns the pods of the default installation, with the processes that they have now.
func (b *bench) findParts(ctx context.Context) (parts []part, err error) {
	for _, kind := range []struct {
		label string
		names []string
	}{{"etcdroll-trigger", []string{"first trigger", "second trigger"}}, {"etcdroll-roll-fn", []string{"function"}}} {
		pods, err := b.Client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=" + kind.label})
		if err != nil {
			return nil, err
		}
		if len(pods.Items) != len(kind.names) {
			return nil, fmt.Errorf("%s has %d pods instead of %d", kind.label, len(pods.Items), len(kind.names))
		}
		for i, pod := range pods.Items {
			pid, err := processOf(pod)
			if err != nil {
				return nil, err
			}
			limit := pod.Spec.Containers[0].Resources.Limits.Memory().Value()
			parts = append(parts, part{Name: kind.names[i], LimitMiB: float64(limit) / measure.MiB, pod: pod.Name, pid: pid})
		}
	}
	return parts, nil
}

// processOf finds the process whose cgroup has the ID of the pod's container in its name.
func processOf(pod corev1.Pod) (int, error) {
	files, err := filepath.Glob("/proc/[0-9]*/cgroup")
	if err != nil {
		return 0, err
	}
	for _, container := range pod.Status.ContainerStatuses {
		_, id, _ := strings.Cut(container.ContainerID, "://")
		for _, file := range files {
			if cgroups, err := os.ReadFile(file); err == nil && id != "" && strings.Contains(string(cgroups), id) {
				return strconv.Atoi(filepath.Base(filepath.Dir(file)))
			}
		}
	}
	return 0, fmt.Errorf("pod %s has no process", pod.Name)
}

// readParts updates the peaks and the restarts. A process that has ended keeps its last reading, and counts as a
// restart even if the kubelet has not reported one yet.
func (b *bench) readParts(ctx context.Context, parts []part) error {
	for i := range parts {
		p := &parts[i]
		if memory, err := measure.MemoryOf(p.pid); err == nil {
			p.PeakMiB = max(p.PeakMiB, float64(memory.Peak)/measure.MiB)
		} else {
			p.Restarts = max(p.Restarts, 1)
		}
		pod, err := b.Client.CoreV1().Pods(namespace).Get(ctx, p.pod, metav1.GetOptions{})
		if err != nil {
			return err
		}
		for _, container := range pod.Status.ContainerStatuses {
			p.Restarts = max(p.Restarts, int(container.RestartCount))
		}
	}
	return nil
}
