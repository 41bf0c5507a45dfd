package config

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// The validations of the admission policy for the ServiceAccount of etcdroll's function, each by a part of
// its expression.
const (
	refusesField     = "variables.mayChange"
	refusesUnmanaged = "labels['etcdroll.dev/managed']"
	refusesOwner     = "managedFields"
	refusesApproval  = "last-member-approved"
	refusesWaiver    = "window-waived"
)

// A thief of the token of etcdroll's function can send every request that the Role of the function
// allows. The admission policy allows only those that the function itself sends.
// TestARolloutNeedsOnlyTheGrantedRights in test/e2e shows that it allows all of these.
func TestTheFunctionsTokenChangesNothingElse(t *testing.T) {
	ns := newNamespace(t)
	_, err := product.Install(t.Context(), shared, builtPrograms(t), ns, overlay.WithPodDelete)
	must(t, err)
	thief := functionClient(t, ns)
	for _, set := range setsForAdmission() {
		set.Annotations = map[string]string{keys.AnnotationPaused: "true", keys.AnnotationResume: "1", keys.AnnotationLastMemberApproved: "old"}
		set.Annotations[keys.AnnotationWindowWaived] = "old"
		_, err := shared.Client.AppsV1().StatefulSets(ns).Create(t.Context(), set, metav1.CreateOptions{FieldManager: keys.FieldManager})
		must(t, err)
	}
	usePolicy(t, "function-changes", "etcdroll-function-changes", func() error { return dryRun(t, thief, ns, "locked", newTemplate) })
	for _, c := range []struct{ name, set, patch, refusal string }{ // no refusal: the policy allows the request
		{"unlock the StatefulSet", "locked", partitionTo("2"), ""},
		{"lock it", "unlocked", partitionTo("3"), ""},
		{"write an annotation of the function", "locked", `{"metadata":{"annotations":{"etcdroll.dev/phase":"Rolling"}}}`, ""},
		{"remove the annotation of a resume", "locked", `{"metadata":{"annotations":{"etcdroll.dev/resume":null}}}`, ""},
		{"remove the approval of a last member", "locked", `{"metadata":{"annotations":{"etcdroll.dev/last-member-approved":null}}}`, ""},
		{"remove the waiver of a window", "locked", `{"metadata":{"annotations":{"etcdroll.dev/window-waived":null}}}`, ""},

		{"change the template", "locked", newTemplate, refusesField},
		{"replace several pods at the same time", "locked", `{"spec":{"updateStrategy":{"rollingUpdate":{"maxUnavailable":3}}}}`, refusesField},
		{"change the update strategy", "locked", toOnDelete, refusesField},
		{"continue a paused rollout", "locked", `{"metadata":{"annotations":{"etcdroll.dev/paused":null}}}`, refusesField},
		{"approve a last member", "locked", `{"metadata":{"annotations":{"etcdroll.dev/last-member-approved":"new"}}}`, refusesApproval},
		{"waive a window", "locked", `{"metadata":{"annotations":{"etcdroll.dev/window-waived":"new"}}}`, refusesWaiver},
		{"remove the label", "locked", removeLabel, refusesField},
		{"let Flux remove spec.replicas", "locked",
			`[{"op":"add","path":"/metadata/managedFields/-","value":{"manager":"flux","operation":"Apply","apiVersion":"apps/v1","fieldsType":"FieldsV1","fieldsV1":{"f:spec":{"f:replicas":{}}}}}]`, refusesOwner},

		{"unlock a StatefulSet without the label", "unmanaged", partitionTo("0"), refusesUnmanaged},
		{"add the label", "unmanaged", `{"metadata":{"labels":{"etcdroll.dev/managed":"true"}}}`, refusesUnmanaged},
	} {
		t.Run(c.name, func(t *testing.T) {
			if strings.Contains(c.patch, "maxUnavailable") && !shared.HasMaxUnavailable() {
				t.Skip("the API server drops this field before the policy sees it")
			}
			checkAnswer(t, dryRun(t, thief, ns, c.set, c.patch), c.refusal)
		})
	}
	for _, c := range []struct{ name, set, patch, refusal string }{
		{"set the current revision", "locked", setCurrentRevision, ""},
		{"change another field of the status", "locked", `{"status":{"updateRevision":"other"}}`, refusesField},
		{"continue a paused rollout through the status", "locked", `{"metadata":{"annotations":{"etcdroll.dev/paused":null}}}`, refusesField},
		{"remove the label through the status", "locked", removeLabel, refusesField},
		{"set the current revision without the label", "unmanaged", setCurrentRevision, refusesUnmanaged},
	} {
		t.Run(c.name, func(t *testing.T) { checkAnswer(t, dryRun(t, thief, ns, c.set, c.patch, "status"), c.refusal) })
	}
}
