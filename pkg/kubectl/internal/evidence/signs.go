package evidence

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/certificates"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/netpolicy"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
)

// readTimeout is for the evidence about one pod. A node that is gone never answers.
const readTimeout = 5 * time.Second

// whyAbsent is for a pod that the StatefulSet does not have.
func whyAbsent(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, name string) diagnosis.Signs {
	if pod, err := c.Client.CoreV1().Pods(set.Namespace).Get(ctx, name, metav1.GetOptions{}); err == nil {
		wanted := labels.Set(set.Spec.Selector.MatchLabels)
		wasOfSet := pod.Labels[appsv1.StatefulSetPodNameLabel] == name
		if wasOfSet && !wanted.AsSelector().Matches(labels.Set(pod.Labels)) {
			return diagnosis.Signs{LostLabels: strings.ReplaceAll(wanted.String(), ",", " ")}
		}
		return diagnosis.Signs{}
	}
	return diagnosis.Signs{NotCreated: whyNotCreated(ctx, c, set, name)}
}

// warningsOf takes from the Events the stage that the status of the pod does not show.
func warningsOf(pod *corev1.Pod, history []corev1.Event) (signs diagnosis.Signs) {
	signs.ProbeFails = slices.ContainsFunc(history, func(e corev1.Event) bool { return e.Reason == "Unhealthy" })
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if !s.Ready {
			signs.Unready += s.Name + " "
		}
	}
	if awaitsSetUp := pod.Spec.NodeName != "" && pod.Status.PodIP == "" && pod.Status.Phase == corev1.PodPending; awaitsSetUp {
		for _, e := range sinceProgress(history) {
			signs.SetUp += e.Message + "\n"
		}
	}
	return signs
}

// editOf names a field that was changed in the pod itself. The template alone is no measure, because a webhook may change
// every pod.
func editOf(set *appsv1.StatefulSet, pod *corev1.Pod, all []*corev1.Pod) string {
	for _, other := range all {
		if twin := observe.Pod(other, ""); !twin.Ready || twin.Revision != observe.Pod(pod, "").Revision {
			continue
		}
		for _, own := range pod.Spec.Containers {
			hasLessThan := func(c *corev1.Container) bool {
				return own.Resources.Limits.Memory().Cmp(*c.Resources.Limits.Memory()) < 0
			}
			usual, wanted := podspec.ContainerNamed(&other.Spec, own.Name), podspec.ContainerNamed(&set.Spec.Template.Spec, own.Name)
			switch {
			case usual == nil, wanted == nil:
			case own.Image != usual.Image && own.Image != wanted.Image:
				return "image"
			case hasLessThan(usual) && hasLessThan(wanted):
				return "memory limit"
			}
		}
	}
	return ""
}

// memoryLimit is 0 unless the latest template has the limit with which the container has failed.
func memoryLimit(set *appsv1.StatefulSet, pod *corev1.Pod, container string) int64 {
	has, gets := podspec.ContainerNamed(&pod.Spec, container), podspec.ContainerNamed(&set.Spec.Template.Spec, container)
	if has == nil || gets == nil || !has.Resources.Limits.Memory().Equal(*gets.Resources.Limits.Memory()) {
		return 0
	}
	return has.Resources.Limits.Memory().Value()
}

// readRun reads both ends of the log, because warnings soon bury the lines of the start.
func readRun(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod) diagnosis.Run {
	start := readEtcdLog(ctx, c, pod, corev1.PodLogOptions{LimitBytes: new(int64(128 << 10))})
	return diagnosis.ReadRun(start, readEtcdLog(ctx, c, pod, corev1.PodLogOptions{TailLines: new(int64(1000))}))
}

// readMissedPeers needs only the last seconds, because etcd repeats the warning every 5 to 15.
func readMissedPeers(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod) []snapshot.ID {
	return diagnosis.MissedPeers(readEtcdLog(ctx, c, pod, corev1.PodLogOptions{SinceSeconds: new(int64(25))}))
}

func readEtcdLog(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod, options corev1.PodLogOptions) string {
	etcd := podspec.OfPod(pod, podspec.NoConfigMaps).Etcd().Container
	if etcd == nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	options.Container = etcd.Name
	return readLog(ctx, c, pod, options)
}

func readLog(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod, options corev1.PodLogOptions) string {
	log, err := c.Client.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, &options).DoRaw(ctx)
	if err != nil || strings.HasPrefix(string(log), "unable to retrieve container logs") { // the kubelet's words
		return ""
	}
	return string(log)
}

// readHazards adds the signs that matter even if the pod is Ready.
func (e *reader) readHazards(pod *corev1.Pod) {
	signs, etcd := e.Signs[pod.Name], podspec.OfPod(pod, podspec.NoConfigMaps).Etcd()
	if etcd.Container == nil {
		return
	}
	signs.PeerURL, _ = etcd.Setting("initial-advertise-peer-urls")
	signs.PeerListeners, _ = etcd.Setting("listen-peer-urls")
	signs.Injected = injectedInto(pod)
	e.Signs[pod.Name] = signs
}

func injectedInto(pod *corev1.Pod) string {
	own := podspec.WithoutInjected(pod)
	isInjected := func(c corev1.Container) bool { return podspec.ContainerNamed(&own.Spec, c.Name) == nil }
	injected := lookup.Where(slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers), isInjected)
	return strings.Join(lookup.Map(injected, func(c corev1.Container) string { return c.Name }), " ")
}

// readSurroundings adds the signs that other objects have about each pod: its CAs and the NetworkPolicies.
// What the user may not read gives no sign.
func (e *reader) readSurroundings(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	pods = slices.DeleteFunc(slices.Clone(pods), func(p *corev1.Pod) bool { return p == nil || !metav1.IsControlledBy(p, set) })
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

// A member that its liveness probe kills every few minutes is up nearly whenever somebody looks. Only the restarts show it.

// recently is as long as Kubernetes keeps the Events that name a cause, by default.
const recently = time.Hour

func readRestarts(ctx context.Context, c *plugin.Cluster, pods Pods) (list []situation.Restart) {
	for _, pod := range pods.List() {
		for _, s := range slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses) {
			ended := s.LastTerminationState.Terminated
			if s.State.Running == nil || ended == nil || c.Clock().Sub(ended.FinishedAt.Time) > recently {
				continue
			}
			list = append(list, situation.Restart{
				Pod: pod.Name, Container: s.Name, Count: s.RestartCount, At: ended.FinishedAt.Time,
				Cause: safetext.BothEnds(causeOfRestart(ctx, c, pod, s), diagnosis.ErrorWidth), IsReady: s.Ready,
			})
		}
	}
	return list
}

func causeOfRestart(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod, s corev1.ContainerStatus) string {
	ended := s.LastTerminationState.Terminated
	if ended.Reason == "OOMKilled" {
		return "it ran out of memory (OOMKilled)"
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if probe := fatalProbe(eventsOf(ctx, c, pod), s); probe != "" {
		return probe
	}
	how := fmt.Sprintf("exit code %d (%s)", ended.ExitCode, cmp.Or(ended.Reason, "no reason"))
	// After a signal or the loss of its node, the last lines of a log are not the cause.
	if endedByItself := ended.ExitCode > 0 && ended.ExitCode <= 128; !endedByItself {
		return how
	}
	log := readLog(ctx, c, pod, corev1.PodLogOptions{Container: s.Name, Previous: true, TailLines: new(int64(2000))})
	return safetext.WithDetail(how, diagnosis.ReadLog(log+"\n"+ended.Message).Error)
}
