// Package observetest has a fake API server and a fake etcd cluster for tests.
package observetest

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// Cluster is a fake API server with one StatefulSet, and the fake etcd cluster that runs in
// its pods. It implements observe.API and members.API.
type Cluster struct {
	Mu                   sync.Mutex
	Now                  time.Time
	StatefulSet          *appsv1.StatefulSet
	Pods                 map[string]*corev1.Pod
	ConfigMaps           map[string]*corev1.ConfigMap
	Secrets              map[string]*corev1.Secret
	ServiceAccounts      []string
	Services             []corev1.Service
	Volumes              map[string]corev1.PersistentVolumeSpec // by the name of the claim
	PodDisruptionBudgets []policyv1.PodDisruptionBudget
	KubernetesEvents     []corev1.Event
	MayDelete            bool
	Nodes                map[string]corev1.NodeSpec // by name; a node that is missing here accepts new pods

	Calls  []string           // every request, in order, such as "get pod etcd-0"
	Fails  map[string][]error // the errors that the next requests of this name return; nil lets one succeed
	Before map[string]func()  // runs before each request of this name

	Members      map[int]*snapshot.Member
	Leader       int // index of the leader
	Commit       uint64
	LeadsAnswers map[int]snapshot.Answer // what Leads returns for a member, even if Leader says something else
	Probes       int
	Moves        []snapshot.ID
	MoveErr      error
}

// New returns a cluster in which everything is healthy. The StatefulSet is locked, and all
// pods run its latest revision.
func New(replicas int) *Cluster {
	c := &Cluster{
		Now: fixture.Noon, Pods: map[string]*corev1.Pod{}, ConfigMaps: map[string]*corev1.ConfigMap{}, Secrets: map[string]*corev1.Secret{},
		Fails: map[string][]error{}, Before: map[string]func(){},
		Members: map[int]*snapshot.Member{}, LeadsAnswers: map[int]snapshot.Answer{}, Commit: 100,
	}
	c.StatefulSet = fixture.StatefulSet(replicas)
	for i := range replicas {
		c.Pods[fmt.Sprintf("etcd-%d", i)] = fixture.Pod(fmt.Sprintf("etcd-%d", i), fixture.OldRevision)
		c.Members[i] = &snapshot.Member{
			Reached: true, ID: fixture.MemberID(i), Cluster: 77, Term: 5, Version: "3.6.16", Read: snapshot.Yes,
			First: snapshot.Sample{Applied: 100, Revision: 90}, Last: snapshot.Sample{Applied: 100, Revision: 90},
			Peers: fixture.Peers(replicas), DBSize: 1 << 20,
		}
	}
	return c
}

// Outdated gives the StatefulSet a new template that no pod runs yet.
func (c *Cluster) Outdated() *Cluster {
	c.StatefulSet.Status.UpdateRevision = fixture.NewRevision
	return c
}

// StartCall begins a request. It returns the next error in Fails for this name.
func (c *Cluster) StartCall(ctx context.Context, call string) error {
	c.Mu.Lock()
	before := c.Before[call]
	c.Mu.Unlock()
	if before != nil {
		before()
	}
	c.Mu.Lock()
	defer c.Mu.Unlock()
	c.Calls = append(c.Calls, call)
	if err := ctx.Err(); err != nil {
		return err
	}
	if planned := c.Fails[call]; len(planned) > 0 {
		c.Fails[call] = planned[1:]
		return planned[0]
	}
	return nil
}

func (c *Cluster) GetStatefulSet(ctx context.Context, _, name string) (set *appsv1.StatefulSet, serverTime time.Time, err error) {
	if err := c.StartCall(ctx, "get statefulset"); err != nil {
		return nil, time.Time{}, err
	}
	c.Mu.Lock()
	defer c.Mu.Unlock()
	if c.StatefulSet == nil || c.StatefulSet.Name != name {
		return nil, c.Now, fixture.NotFound("statefulsets", name)
	}
	return c.StatefulSet.DeepCopy(), c.Now, nil
}

func (c *Cluster) Pod(ctx context.Context, _, name string) (*corev1.Pod, error) {
	if err := c.StartCall(ctx, "get pod "+name); err != nil {
		return nil, err
	}
	c.Mu.Lock()
	defer c.Mu.Unlock()
	if p := c.Pods[name]; p != nil {
		return p.DeepCopy(), nil
	}
	return nil, fixture.NotFound("pods", name)
}

func (c *Cluster) ConfigMap(ctx context.Context, _, name string) (*corev1.ConfigMap, error) {
	if err := c.StartCall(ctx, "get configmap "+name); err != nil {
		return nil, err
	}
	if m := c.ConfigMaps[name]; m != nil {
		return m, nil
	}
	return nil, fixture.NotFound("configmaps", name)
}

func (c *Cluster) Secret(ctx context.Context, _, name string) (*corev1.Secret, error) {
	if err := c.StartCall(ctx, "get secret "+name); err != nil {
		return nil, err
	}
	if s := c.Secrets[name]; s != nil {
		s.Name = name
		return s, nil
	}
	return nil, fixture.NotFound("secrets", name)
}

// ServiceAccount finds those in ServiceAccounts.
func (c *Cluster) ServiceAccount(ctx context.Context, _, name string) (*corev1.ServiceAccount, error) {
	if err := c.StartCall(ctx, "get serviceaccount "+name); err != nil {
		return nil, err
	}
	if slices.Contains(c.ServiceAccounts, name) {
		return &corev1.ServiceAccount{}, nil
	}
	return nil, fixture.NotFound("serviceaccounts", name)
}

func (c *Cluster) Budgets(ctx context.Context, _ string) ([]policyv1.PodDisruptionBudget, error) {
	return c.PodDisruptionBudgets, c.StartCall(ctx, "list budgets")
}

func (c *Cluster) Node(ctx context.Context, name string) (*corev1.Node, error) {
	return &corev1.Node{Spec: c.Nodes[name]}, c.StartCall(ctx, "get node "+name)
}

func (c *Cluster) Events(ctx context.Context, _, _ string) ([]corev1.Event, error) {
	return c.KubernetesEvents, c.StartCall(ctx, "list events")
}

func (c *Cluster) MayDeletePods(ctx context.Context, _ string) (bool, error) {
	return c.MayDelete, c.StartCall(ctx, "check permissions")
}

// Touch changes the resourceVersion, as a write by another client does.
func (c *Cluster) Touch() {
	version, _ := strconv.Atoi(c.StatefulSet.ResourceVersion)
	c.StatefulSet.ResourceVersion = strconv.Itoa(version + 1)
}

// Count returns how many requests of this name were made.
func (c *Cluster) Count(call string) int {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	return len(lookup.Where(c.Calls, func(made string) bool { return made == call }))
}

// Annotation returns an annotation of the StatefulSet.
func (c *Cluster) Annotation(t *testing.T, key string) string {
	t.Helper()
	c.Mu.Lock()
	defer c.Mu.Unlock()
	return c.StatefulSet.Annotations[key]
}

// Probe returns the state of Members.
func (c *Cluster) Probe(_ context.Context, endpoints []etcd.Endpoint, _ etcd.Credentials) etcd.Reading {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	c.Probes++
	r := etcd.Reading{Members: make([]snapshot.Member, len(endpoints)), Commit: c.Commit, AlarmsRead: snapshot.Yes, Auth: snapshot.No}
	for i, e := range endpoints {
		if m := c.Members[i]; m != nil && !e.Absent {
			r.Members[i] = *m
			if m.Reached {
				r.Members[i].Leader = fixture.MemberID(c.Leader)
			}
		}
	}
	return r
}

// MoveLeader makes the other member the leader, or returns MoveErr.
func (c *Cluster) MoveLeader(_ context.Context, leader etcd.Endpoint, _ etcd.Credentials, to snapshot.ID) error {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	c.Calls = append(c.Calls, fmt.Sprintf("move leader at %s", leader.PodName))
	c.Moves = append(c.Moves, to)
	if c.MoveErr != nil {
		return c.MoveErr
	}
	c.Leader = int(to - fixture.MemberID(0))
	for _, m := range c.Members {
		m.Term++
	}
	return nil
}

// Leads answers as LeadsAnswers says. Without an entry there, only the member at index Leader leads.
func (c *Cluster) Leads(_ context.Context, e etcd.Endpoint, _ etcd.Credentials) snapshot.Answer {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	c.Calls = append(c.Calls, "does it lead: "+e.PodName)
	if a, has := c.LeadsAnswers[e.Index]; has {
		return a
	}
	if e.Index == c.Leader {
		return snapshot.Yes
	}
	return snapshot.No
}
