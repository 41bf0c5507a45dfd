package install

import (
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// The resources of Knative that an installation can have.
var (
	KnativeServices = schema.GroupVersionResource{Group: "serving.knative.dev", Version: "v1", Resource: "services"}
	KnativeBrokers  = schema.GroupVersionResource{Group: "eventing.knative.dev", Version: "v1", Resource: "brokers"}
	KnativeTriggers = schema.GroupVersionResource{Group: "eventing.knative.dev", Version: "v1", Resource: "triggers"}
)

// KnativeObject has the fields of Knative's objects that the plugin reads.
type KnativeObject struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		Template corev1.PodTemplateSpec `json:"template"` // of a Service
	} `json:"spec"`
	Status struct {
		ObservedGeneration int64              `json:"observedGeneration"`
		Conditions         []metav1.Condition `json:"conditions"`
	} `json:"status"`
}

// GetKnative reads an object of Knative. The error is also NotFound if the cluster has no Knative.
func GetKnative(ctx context.Context, c *plugin.Cluster, resource schema.GroupVersionResource, namespace, name string) (*KnativeObject, error) {
	raw, err := c.Dynamic.Resource(resource).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	object := &KnativeObject{}
	return object, runtime.DefaultUnstructuredConverter.FromUnstructured(raw.Object, object)
}

// WhyNotReady returns "" if the object is Ready. A Service stays Ready when it has scaled to zero.
func (o *KnativeObject) WhyNotReady() string {
	ready := meta.FindStatusCondition(o.Status.Conditions, "Ready")
	switch {
	case ready == nil || o.Status.ObservedGeneration < o.Metadata.Generation:
		return "Knative has not processed its latest change"
	case ready.Status == metav1.ConditionTrue:
		return ""
	}
	return strings.Join(strings.Fields("Ready="+string(ready.Status)+" "+ready.Reason+" "+ready.Message), " ")
}
