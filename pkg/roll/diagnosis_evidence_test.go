package roll_test

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func firstTrouble(f diagnosis.Facts) diagnosis.Finding {
	f.Deletion = roll.Observed{Snapshot: f.Snapshot}.DeletionFacts()
	return append(diagnosis.Join(f).Troubles(), diagnosis.Finding{})[0]
}

func TestTheTemplateIsBlamedOnlyForWhatItsChangeCanCause(t *testing.T) {
	const (
		etcd                = ".spec.containers[etcd]."
		label, checksum     = ".metadata.labels.chart", ".metadata.annotations.checksum/config"
		image, flag, memory = etcd + "image", etcd + "args[--x]", etcd + "resources.limits.memory"
		variable, ofEtcd    = etcd + "env[TEAM].value", etcd + "env[ETCD_QUOTA].value"
		sidecar             = ".spec.containers[backup].image"
		pool                = ".spec.nodeSelector.pool"
	)
	waits := func(trouble snapshot.Trouble, words string) func(*diagnosis.Facts) {
		return func(f *diagnosis.Facts) { f.Pods[2].Trouble, f.Pods[2].Detail = trouble, words }
	}
	ends := func(kind diagnosis.Kind) func(*diagnosis.Facts) {
		return func(f *diagnosis.Facts) {
			f.Failures = map[string]diagnosis.Failure{"etcd-2": {Container: "etcd", Kind: kind, Error: "x"}}
		}
	}
	for name, test := range map[string]struct {
		fault  func(*diagnosis.Facts)
		blamed string
	}{
		"no room":        {waits(snapshot.Unschedulable, "3 Insufficient memory"), memory + pool},
		"cordoned nodes": {waits(snapshot.Unschedulable, "3 node(s) were unschedulable"), pool},
		"no image":       {waits(snapshot.ImageTrouble, ""), image + sidecar},
		"a crash":        {ends(diagnosis.Unexplained), image + flag + ofEtcd},
		"out of memory":  {ends(diagnosis.NoMemory), image + flag + memory + ofEtcd},
		"no peers": {func(f *diagnosis.Facts) {
			f.Runs = map[string]diagnosis.Run{"etcd-2": {Joining: true, PeerError: "timeout"}}
		}, image + flag + ofEtcd},
	} {
		for _, field := range []string{label, checksum, image, flag, memory, pool, variable, ofEtcd, sidecar} {
			f := withSilentMember()
			f.Set.UpdateRevision, f.Pods[2].Revision, f.Pods[2].ReadyChanged = "new", "new", f.Pods[2].Started
			f.Changed, f.Rollout.Halted = []string{field}, true
			f.Signs = map[string]diagnosis.Signs{"etcd-2": {Unready: "etcd"}}
			test.fault(&f)
			found, isBlamed := firstTrouble(f), strings.Contains(test.blamed, field)
			hasNoOtherCause := name == "a crash" || name == "no peers"
			if (found.Cause == diagnosis.BadTemplate) != isBlamed || (found.Remedy.Action == diagnosis.RevertTemplate) != (isBlamed || hasNoOtherCause) {
				t.Errorf("%s after a change of %s: %s, %s", name, field, found.Cause, found.Remedy.Action)
			}
		}
	}
}

func TestARestartIsAFaultOnlyAfterItsTime(t *testing.T) {
	now := withSilentMember().Now
	soon, justNow, longAgo := now.Add(time.Second), now.Add(-time.Second), now.Add(-time.Hour)
	for pod, isFault := range map[snapshot.Pod]bool{
		{Terminating: true, StopsBy: soon}:                   false,
		{Terminating: true, StopsBy: longAgo}:                true,
		{Terminating: true, StopsBy: soon, NodeSilent: true}: true,
		{Created: justNow}:                                   false,
		{Created: justNow, Ready: true}:                      false,
		{Created: justNow, Trouble: snapshot.ImageTrouble}:   true,
		{Created: longAgo}:                                   true,
	} {
		f := withSilentMember()
		pod.Exists, pod.Owned = true, true
		f.Pods[2], f.Members[2].Problem = pod, snapshot.Unreachable
		if found := firstTrouble(f); (found.Cause != "") != isFault {
			t.Errorf("%+v: %s", pod, found)
		}
	}
}

// Case ET-16 in test/checks/cases.
func TestMembersWithAnOutdatedCAAreRestartedOneAtATime(t *testing.T) {
	// A member serves (s), refuses clients (c), serves with an old CA for peers (p), is kept out by its peers (k),
	// hangs (h), or terminates (t).
	for members, next := range map[string]string{
		"ccc": "etcd-2", "cck": "etcd-1", "ccs": "etcd-1", "css": "etcd-0", "ppk": "etcd-1",
		"cct": "", "sch": "", "pps": "", "ssk": "",
	} {
		f := withSilentMember()
		f.Pods[2], f.Members[2], f.Members[2].ID = f.Pods[1], f.Members[1], 3
		f.Signs, f.Runs = map[string]diagnosis.Signs{}, map[string]diagnosis.Run{}
		for i, state := range members {
			switch name := f.Set.PodName(i); state {
			case 'c':
				f.Members[i] = snapshot.Member{Problem: snapshot.CertificateRefused, OutdatedCA: true}
			case 'p':
				f.Signs[name] = diagnosis.Signs{NewCA: diagnosis.NewCA{Source: "Secret tls", IsForPeers: true}}
			case 'k':
				f.Members[i], f.Signs[name] = snapshot.Member{}, diagnosis.Signs{HasValidPeerCertificate: true}
				f.Runs[name] = diagnosis.Run{Joining: true, PeerError: "remote error: tls: expired certificate"}
			case 'h':
				f.Members[i] = snapshot.Member{}
			case 't':
				f.Members[i], f.Pods[i].Terminating, f.Pods[i].StopsBy = snapshot.Member{}, true, f.Now
			}
		}
		remedy := firstTrouble(f).Remedy
		if _, got, _ := strings.Cut(remedy.Command, "delete pod "); got != next {
			t.Errorf("%s: %s", members, remedy)
		}
	}
}

func TestAPolicyIsTheCauseOnlyIfNoPacketArrives(t *testing.T) {
	for peerError, isCause := range map[string]bool{"dial tcp: i/o timeout": true, "remote error: tls: bad certificate": false} {
		f := withSilentMember()
		f.Pods[2].ReadyChanged = f.Pods[2].Started
		f.Signs = map[string]diagnosis.Signs{"etcd-2": {Policy: diagnosis.Policy{Gap: "deny-all"}}}
		f.Runs = map[string]diagnosis.Run{"etcd-2": {Joining: true, PeerError: peerError}}
		isNote := len(diagnosis.Join(f).Notes()) > 0
		if found := firstTrouble(f); strings.Contains(found.Evidence, "deny-all") != isCause || isNote == isCause {
			t.Errorf("%s: %s", peerError, found)
		}
	}
}

func TestNoRestartIsAdvisedForACAThatRefusesThePeers(t *testing.T) {
	f := withSilentMember()
	f.Signs = map[string]diagnosis.Signs{"etcd-0": {NewCA: diagnosis.NewCA{Source: "Secret tls", Refusal: "unknown authority"}}}
	if note := diagnosis.Join(f).Notes()[0]; note.Command != "" || !strings.Contains(note.Text, "unknown authority") {
		t.Error(note)
	}
}

// Case ET-16 in test/checks/cases.
func TestAProcedureNeedsItsEvidence(t *testing.T) {
	lists := func(url string) func(*diagnosis.Facts) {
		return func(f *diagnosis.Facts) {
			f.Pods[2], f.Members[2], f.Members[2].ID = f.Pods[1], f.Members[1], 3
			f.Members[0].Peers = []snapshot.Peer{
				{ID: 1, URLs: "http://etcd-0.etcd.db:2380"}, {ID: 2}, {ID: 3}, {ID: 4, Name: "etcd-3", URLs: url},
			}
		}
	}
	awaitsItsNode := func(f *diagnosis.Facts) {
		f.Pods[2].Trouble, f.Claims = snapshot.Unschedulable, map[string]diagnosis.Claim{"etcd-2": {State: diagnosis.NodeCordoned, Node: "node-2"}}
	}
	held := func(f *diagnosis.Facts) { f.Pods[2].Terminating, f.Pods[2].HeldBy = true, "example.com/held" }
	for name, test := range map[string]struct {
		fault, doubt func(*diagnosis.Facts)
		action       diagnosis.Action
	}{
		"a member that may serve elsewhere": {lists("http://etcd-3.etcd.db:2380"), lists("http://etcd-3.etcd.other:2380"), diagnosis.RemoveMember},
		"a claim that would go with the pod": {
			held, func(f *diagnosis.Facts) { f.Snapshot.Claims.Deleted = []snapshot.DeletedClaim{2: {Name: "data"}} }, diagnosis.RemoveFinalizer,
		},
		"a refused template that the next pod would get": {held, func(f *diagnosis.Facts) {
			f.Set.Strategy, f.Set.UpdateRevision, f.Template.Flags, f.Template.Version = snapshot.OnDelete, "new", []string{"enable-v2"}, "3.6.16"
		}, diagnosis.RemoveFinalizer},
		"a refused template that the waiting pod has": {awaitsItsNode, func(f *diagnosis.Facts) {
			f.Set.UpdateRevision, f.Pods[2].Revision, f.Template.Flags, f.Template.Version = "new", "new", []string{"enable-v2"}, "3.6.16"
		}, diagnosis.UncordonNode},
	} {
		f := withSilentMember()
		remedy := func() diagnosis.Remedy {
			f.Deletion = roll.Observed{Snapshot: f.Snapshot}.DeletionFacts()
			return append(diagnosis.Join(f).Findings(), diagnosis.Join(f).Troubles()...)[0].Remedy
		}
		test.fault(&f)
		if got := remedy(); got.Action != test.action || got.Command == "" {
			t.Errorf("%s, without the doubt: %+v", name, got)
		}
		test.doubt(&f)
		if got := remedy(); got.Command != "" {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
