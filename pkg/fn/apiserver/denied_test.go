package apiserver

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// forbidWith answers 403 with the message.
func forbidWith(message string) func(http.ResponseWriter, *http.Request) {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusForbidden)
		_ = json.NewEncoder(w).Encode(metav1.Status{TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
			Status: metav1.StatusFailure, Reason: metav1.StatusReasonForbidden, Code: http.StatusForbidden, Message: message})
	}
}

// Admission webhooks also answer "forbidden", but then no permission is missing.
func TestMissingPermissionIsNamedButAdmissionErrorsStay(t *testing.T) {
	_, client := startFake(t, forbidWith(`statefulsets.apps "etcd" is forbidden: User "u" cannot patch resource "statefulsets" in API group "apps" in the namespace "db"`))
	err := client.PatchSet(t.Context(), "db", "etcd", patch.Patch{Type: types.MergePatchType, Body: []byte(`{}`)})
	if err == nil || !golden.Matches(t, "denied", err.Error()) || !apierrors.IsForbidden(err) {
		t.Errorf("%v", err)
	}
	_, client = startFake(t, forbidWith(`statefulsets.apps "etcd" is forbidden: etcdroll changes neither template nor replicas`))
	err = client.PatchSet(t.Context(), "db", "etcd", patch.Patch{Type: types.MergePatchType, Body: []byte(`{}`)})
	if err == nil || !golden.Matches(t, "refused by admission", err.Error()) || !strings.Contains(err.Error(), "neither template") {
		t.Errorf("%v", err)
	}
}
