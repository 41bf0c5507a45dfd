package observe

import (
	"crypto/tls"
	"crypto/x509"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/etcdroll/etcdroll/internal/advice/safetext"
	"github.com/etcdroll/etcdroll/internal/cluster/credentials"
	"github.com/etcdroll/etcdroll/internal/cluster/members"
	"github.com/etcdroll/etcdroll/internal/state/ownership"
	"github.com/etcdroll/etcdroll/internal/state/settings"
	"github.com/etcdroll/etcdroll/internal/state/stored"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file exports the parts of internal packages that other programs may use.

type (
	// EtcdAPI sends requests to the etcd members. probe.Prober implements it.
	EtcdAPI = members.API
	// Settings is the configuration of one StatefulSet.
	Settings = settings.Settings
	// ExplainedSetting is the value of one setting, where it comes from, and what it means.
	ExplainedSetting = settings.ExplainedSetting
	// Origin says where a value comes from, in words for people.
	Origin = podspec.Origin
)

// ConfigKey is the key of the ConfigMap that holds the configuration.
const ConfigKey = settings.ConfigKey

// Partition is the path of the partition field in a StatefulSet.
var Partition = ownership.Partition

// Configure works out the settings of a StatefulSet from its config.yaml, its pod template and its ConfigMaps.
func Configure(set *appsv1.StatefulSet, configYAML string, maps podspec.ConfigMaps) (Settings, *roll.ConfigProblem) {
	return settings.Configure(set, configYAML, maps)
}

// ForeignSecret returns a problem if the Secret does not belong to the StatefulSet.
func ForeignSecret(secret *corev1.Secret, set *appsv1.StatefulSet) *roll.ConfigProblem {
	return credentials.ForeignSecret(secret, set)
}

// IsSignedBy reports whether one of the CAs signed the certificate.
func IsSignedBy(pair tls.Certificate, cas *x509.CertPool, now time.Time) bool {
	return credentials.Verify(pair, cas, now) == nil
}

// OwnedFields returns the fields that a field manager owns.
func OwnedFields(e metav1.ManagedFieldsEntry) *fieldpath.Set { return ownership.OwnedFields(e) }

// OneLine makes a text printable, on one line, and at most maxLength characters long.
func OneLine(text string, maxLength int) string { return safetext.OneLine(text, maxLength) }

// StatusAnnotations returns all annotations of the status. An empty value removes the annotation.
func StatusAnnotations(s roll.Status) map[string]string { return stored.StatusAnnotations(s) }

// EncodeRecord returns the record as JSON, shortened if necessary.
func EncodeRecord(r roll.Record) (string, error) { return stored.EncodeRecord(r) }

// EncodeHistory returns the last ten rollouts as JSON, shortened if necessary.
func EncodeHistory(history []roll.Summary) string { return stored.EncodeHistory(history) }

// ParseHistory reads the history of rollouts from its annotation.
func ParseHistory(text string) ([]roll.Summary, error) { return stored.ParseHistory(text) }
