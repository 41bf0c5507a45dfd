package observe

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// readMembersAndBudgets reads what only the gates need: the state of the members, their names and the
// PodDisruptionBudgets. For an eviction, it also reads which nodes are being drained, so that the
// leadership does not move to a pod that is evicted next.
func (o *Observer) readMembersAndBudgets(ctx context.Context, s *Observation) error {
	// askMembers reads the whole observation, so the others store their results only after it.
	budget, dns := s.Budget, s.DNS
	var drained []int
	var budgetErr error
	var others sync.WaitGroup
	others.Go(func() { budget, budgetErr = o.budget(ctx, s) })
	if o.Resolve != nil {
		others.Go(func() { dns = o.Resolve(ctx, s.PodObjects) })
	}
	if s.Intent.Kind == roll.Evict {
		others.Go(func() { drained = o.onDrainedNodes(ctx, s.Pods) })
	}
	membersErr := o.askMembers(ctx, s)
	others.Wait()
	s.Budget, s.DNS = budget, dns
	if s.namesMayBeOlder() {
		s.DNS.PublishesUnready = o.publishesUnready(ctx, s)
	}
	for _, i := range drained {
		s.Pods[i].NodeDrained = true
	}
	return safetext.JoinErrors(budgetErr, membersErr)
}

// drainTaints are the keys of the taints that Karpenter and the Cluster Autoscaler set before they
// drain a node. Unlike kubectl drain, they do not cordon the node.
var drainTaints = []string{"karpenter.sh/disrupted", "ToBeDeletedByClusterAutoscaler"}

// onDrainedNodes lists the pods whose nodes are being drained, or will be next. If etcdroll cannot read a node,
// for example because it has no right to, the node counts as not drained. At worst, the leadership
// then moves once more than necessary.
func (o *Observer) onDrainedNodes(ctx context.Context, pods []snapshot.Pod) []int {
	drains := func(t corev1.Taint) bool { return slices.Contains(drainTaints, t.Key) }
	return lookup.Indexes(len(pods), func(i int) bool {
		node, err := o.nodeIfAny(ctx, pods[i].Node)
		return err == nil && node != nil && (node.Spec.Unschedulable || slices.ContainsFunc(node.Spec.Taints, drains))
	})
}

// askMembers reads the credentials and asks all members for their state. If the settings or the credentials of a pod
// are invalid, the state of its member stays unknown, and the gates do not pass.
func (o *Observer) askMembers(ctx context.Context, s *Observation) error {
	s.Probed = true // also if no member can be asked; otherwise roll.Next would need the members again
	if !s.configReadable {
		return nil
	}
	future := o.newObjectCache(o.API)
	present := future
	if o.Present != nil {
		present = o.newObjectCache(o.Present)
	}
	ofTemplate, err := s.routeOfTemplate(ctx, future)
	if err != nil {
		return err
	}
	s.ConfigProblem = cmp.Or(s.ConfigProblem, ofTemplate.problem)
	if o.Optional != nil {
		future.api = o.Optional
		clear(future.configMaps) // for one that API takes for missing, Optional may not know
	}
	routes, err := s.findRoutes(ctx, present, ofTemplate)
	if err != nil {
		return err
	}
	if first := lookup.Find(append([]route{ofTemplate}, routes...), func(r route) bool { return !r.unusable }); first != nil {
		s.connection = members.Connection{API: o.NewEtcdAPI(s.Limits), Endpoints: s.findEndpoints(routes), Login: first.credentials.Login}
		s.probe(ctx)
		s.explainAlerts(ctx, present, routes)
		s.explainRefusals(routes)
	}
	if o.Assumed != nil { // also without credentials, because files often lack the Secrets
		s.store(*o.Assumed)
	}
	if err := o.compareSuccessors(ctx, s, present, future); err != nil {
		return err
	}
	s.updateNow(o.Clock())
	return ctx.Err() // if the time was over, a missing answer says nothing about the member
}

// probe asks all members for their state, and stores their answers. An alert that is repeated keeps its explanation.
func (s *Observation) probe(ctx context.Context) {
	before := s.Snapshot
	s.store(s.connection.Probe(ctx))
	for i, m := range s.Members {
		if earlier := before.Member(i); m.Alert != "" && m.Alert == earlier.Alert {
			s.Members[i].OutdatedCA, s.Members[i].Detail = earlier.OutdatedCA, earlier.Detail
		}
	}
}

func (s *Observation) store(r etcd.Reading) {
	s.Members, s.Commit, s.AlarmsRead, s.Alarms, s.Auth = r.Members, r.Commit, r.AlarmsRead, r.Alarms, r.Auth
	s.readMetrics = r.ReadMetrics
}

// findEndpoints returns the address of every member. This is always the IP address of the
// pod, so it also works if DNS or the advertised addresses of etcd are wrong. If a pod has
// ended or does not belong to the StatefulSet, etcdroll must not connect to it, because another
// program could receive the credentials.
func (s *Observation) findEndpoints(routes []route) []etcd.Endpoint {
	endpoints := make([]etcd.Endpoint, len(s.PodObjects))
	for i, pod := range s.PodObjects {
		e := etcd.Endpoint{Index: i, PodName: s.Set.PodName(i), Absent: true}
		if pod != nil && s.Pods[i].Owned && !routes[i].unusable {
			if ip := MemberIP(pod, s.Now); ip != "" {
				e.Absent, e.Address = false, net.JoinHostPort(ip, strconv.Itoa(routes[i].settings.Port))
			}
			// Not tls.serverName: all members may share that name, and a mesh would then choose any of them.
			if pod.Spec.Hostname != "" && pod.Spec.Subdomain != "" {
				e.DNSName = pod.Spec.Hostname + "." + pod.Spec.Subdomain + "." + pod.Namespace + ".svc"
			}
		}
		if config := routes[i].credentials.TLS; config != nil {
			e.TLS = config.Clone()
			e.TLS.ServerName = routes[i].settings.ServerNameOf(s.Object, e.PodName)
		}
		endpoints[i] = e
	}
	return endpoints
}

// explainRefusals names the Secret of the credentials in the message of each member that refused
// them. If all members refused them, a person must correct them, so this is a problem with the
// configuration. If only some did, the gates report these members.
func (s *Observation) explainRefusals(routes []route) {
	asked := 0
	var refusals []string
	for i, m := range s.Members {
		if s.connection.Endpoints[i].Absent {
			continue
		}
		asked++
		c := routes[i].credentials
		refuses := m.Problem == snapshot.CertificateRefused || m.Problem == snapshot.Unauthenticated
		lacksRight := m.Problem == snapshot.PermissionDenied // the member accepts the credentials, but their user lacks a right
		areAtFault := (refuses || lacksRight) && !m.OutdatedCA
		if len(c.Origins) > 0 && areAtFault {
			s.Members[i].Detail = fmt.Sprintf("%s (%s)", m.Detail, strings.Join(c.Origins, ", ")) // names the Secret, but not the user
		}
		if own := routes[i].problem; own != nil && !m.Reached {
			s.Members[i].Detail += "; the credentials of its own pod cannot be used: " + own.Message
		}
		if refuses {
			refusals = append(refusals, s.Set.PodName(i)+": "+s.Members[i].Detail)
		}
	}
	if asked > 0 && len(refusals) == asked {
		message, setting := refusals[0], snapshot.Setting{}
		if s.Auth == snapshot.Yes && s.Settings.AuthSecret == "" {
			setting = snapshot.Setting{Key: "auth.secretName", Value: "NAME"}
			message += "; etcd asks for a user: set auth.secretName in " + settings.ConfigKey + " to the Secret with the user's password"
			if s.Settings.TLS {
				message += ", or tls.secretName to the Secret with the user's client certificate"
			}
		}
		s.ConfigProblem = cmp.Or(s.ConfigProblem, credentials.Invalid("no member accepts the credentials; %s", message).SolvedBy(setting.Key, setting.Value))
	}
}

// MayNeedLeaderMove reports whether the leadership may have to move to another member before
// etcdroll takes down the pod at this index. It asks the member again right before that. A member
// that does not answer may lead, unless it was already down before.
func (s *Observation) MayNeedLeaderMove(ctx context.Context, index int) bool {
	return s.connection.MayNeedMove(ctx, index, s.Member(index))
}

// MoveLeader asks the member at this index to transfer the leadership.
func (s *Observation) MoveLeader(ctx context.Context, index int, to snapshot.ID) error {
	return s.connection.MoveLeader(ctx, index, to)
}
