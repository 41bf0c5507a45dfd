package server

import (
	"io"
	"log/slog"
	"os"
	"strings"

	"k8s.io/klog/v2"
)

// SetUpLogging returns the logger of the process, which writes JSON. From then on, the Kubernetes libraries
// use this logger too.
func SetUpLogging(w io.Writer, level slog.Level) *slog.Logger {
	log := slog.New(slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level}))
	klog.SetSlogLogger(log.With("from", "client-go"))
	return log
}

// PodNamespace returns the namespace of the pod in which this process runs; "" outside a pod.
func PodNamespace() string {
	raw, _ := os.ReadFile("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
	return strings.TrimSpace(string(raw))
}
