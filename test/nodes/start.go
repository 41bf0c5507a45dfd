package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// awaitStart waits until pods can be created on every node, and then creates the file for which `nodes up` waits. It
// gives up as soon as a node has ended.
func (s settings) awaitStart(ctx context.Context, client kubernetes.Interface) error {
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		for i := range s.Nodes {
			if err := (node{s, i + 1}).checkRunning(); err != nil {
				return err
			}
		}
		obstacle := s.checkReady(ctx, client)
		if obstacle == nil {
			return os.WriteFile(s.path("ready"), nil, 0o644)
		}
		if time.Since(began) > startTimeout {
			return fmt.Errorf("no pod could be created within %s: %w", startTimeout, obstacle)
		}
	}
}

func (s settings) isStarting() bool { return !exists(s.path("ready")) }

// checkRunning returns the node's own error if its first process has ended.
func (n node) checkRunning() error {
	pid, err := os.ReadFile(n.Dir() + "/pid")
	if err != nil || exists("/proc/"+string(pid)) {
		return err
	}
	log, err := os.ReadFile(n.path("logs", n.Name()+".log"))
	if err != nil {
		return err
	}
	return fmt.Errorf("%s has ended: %s", n.Name(), strings.TrimPrefix(string(log), "nodes: "))
}

// checkReady returns what still keeps pods from being created. It also creates the default StorageClass, as soon as the
// API server answers.
func (s settings) checkReady(ctx context.Context, client kubernetes.Interface) error {
	if err := createStorageClass(ctx, client); err != nil {
		return err
	}
	if _, err := client.CoreV1().ServiceAccounts("default").Get(ctx, "default", metav1.GetOptions{}); err != nil {
		return fmt.Errorf("kube-controller-manager has not begun its work: %w", err)
	}
	nodes, err := client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	if len(nodes.Items) < s.Nodes {
		return fmt.Errorf("%d of %d kubelets have registered", len(nodes.Items), s.Nodes)
	}
	for _, n := range nodes.Items {
		for _, c := range n.Status.Conditions {
			if c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue {
				return fmt.Errorf("%s is not Ready: %s", n.Name, c.Message)
			}
		}
	}
	return nil
}

// endOfLog returns the last lines of a program's log, for the message about its failure.
func endOfLog(file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return file + " ends with:\n" + strings.Join(lines[max(0, len(lines)-5):], "\n")
}
