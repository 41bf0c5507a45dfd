package evidence

import (
	"context"
	"crypto/x509"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/certificates"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/netpolicy"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
)

// readSurroundings adds the signs that other objects have about each pod: its CAs and the NetworkPolicies.
// What the user may not read gives no sign.
func (e *reader) readSurroundings(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	pods = slices.DeleteFunc(slices.Clone(pods), func(p *corev1.Pod) bool { return p == nil || !metav1.IsControlledBy(p, set) })
	slices.SortFunc(pods, func(a, b *corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	policies, configMaps := readPolicies(ctx, c, set, pods), c.ConfigMapsOf(ctx, set)
	files := credentials.NewCertificateFiles(ctx, c.API)
	for _, pod := range pods {
		signs := e.Signs[pod.Name]
		signs.Policy = policies[pod.Name]
		addCAs(&signs, files.Of(set, pod, configMaps), observe.Pod(pod, set.UID).Started, c.Clock())
		e.Signs[pod.Name] = signs
	}
}

func addCAs(signs *diagnosis.Signs, read func(flag string) ([]*x509.Certificate, podspec.KeyRef), started, now time.Time) {
	const forPeers = "peer-trusted-ca-file"
	for _, flag := range []string{"trusted-ca-file", forPeers} {
		cas, source := read(flag)
		if issued := certificates.IssuedSince(cas, started, now); !issued.IsZero() {
			signs.NewCA = diagnosis.NewCA{Source: source.String(), Issued: issued, IsForPeers: flag == forPeers}
		}
	}
	cas, _ := read(forPeers)
	chain, source := read("peer-client-cert-file")
	if source.Name == "" {
		chain, _ = read("peer-cert-file")
	}
	err := certificates.VerifyChain(chain, certificates.PoolOf(cas), now, x509.ExtKeyUsageClientAuth)
	signs.HasValidPeerCertificate = err == nil
	if err != nil && len(chain) > 0 && signs.NewCA.IsForPeers {
		signs.NewCA.Refusal = safetext.Verification(err, now)
	}
}

// readPolicies has an entry for each pod that the policies separate from another.
func readPolicies(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) map[string]diagnosis.Policy {
	namespace, _ := netpolicy.ReadNamespace(ctx, c.Client, set.Namespace)
	if len(namespace.Policies) == 0 {
		return nil
	}
	members := lookup.Map(pods, netpolicy.MemberIn)
	found := map[string]diagnosis.Policy{}
	for i, pod := range pods {
		if gap := namespace.FirstGap(members[i:i+1], members); gap != nil {
			found[pod.Name] = diagnosis.Policy{Gap: gap.String(), Remedy: gap.Remedy(set)}
		}
	}
	return found
}
