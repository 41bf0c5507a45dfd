package diagnosis

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func firstTrouble(f Facts) Finding {
	f.Deletion = roll.Observed{Snapshot: f.Snapshot}.DeletionFacts()
	return append(Join(f).Troubles(), Finding{})[0]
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
	waits := func(trouble guard.Trouble, words string) func(*Facts) {
		return func(f *Facts) { f.Pods[2].Trouble, f.Pods[2].Detail = trouble, words }
	}
	ends := func(kind Kind) func(*Facts) {
		return func(f *Facts) { f.Failures = map[string]Failure{"etcd-2": {Container: "etcd", Kind: kind, Error: "x"}} }
	}
	for name, test := range map[string]struct {
		fault  func(*Facts)
		blamed string
	}{
		"no room":        {waits(guard.Unschedulable, "3 Insufficient memory"), memory + pool},
		"cordoned nodes": {waits(guard.Unschedulable, "3 node(s) were unschedulable"), pool},
		"no image":       {waits(guard.ImageTrouble, ""), image + sidecar},
		"a crash":        {ends(Unexplained), image + flag + ofEtcd},
		"out of memory":  {ends(NoMemory), image + flag + memory + ofEtcd},
		"no peers":       {func(f *Facts) { f.Runs = map[string]Run{"etcd-2": {Joining: true, PeerError: "timeout"}} }, image + flag + ofEtcd},
	} {
		for _, field := range []string{label, checksum, image, flag, memory, pool, variable, ofEtcd, sidecar} {
			f := withSilentMember()
			f.Set.UpdateRevision, f.Pods[2].Revision, f.Pods[2].ReadyChanged = "new", "new", f.Pods[2].Started
			f.Changed, f.Rollout.Halted = []string{field}, true
			f.Signs = map[string]Signs{"etcd-2": {Unready: "etcd"}}
			test.fault(&f)
			found, isBlamed := firstTrouble(f), strings.Contains(test.blamed, field)
			hasNoOtherCause := name == "a crash" || name == "no peers"
			if (found.Cause == BadTemplate) != isBlamed || (found.Remedy.Action == RevertTemplate) != (isBlamed || hasNoOtherCause) {
				t.Errorf("%s after a change of %s: %s, %s", name, field, found.Cause, found.Remedy.Action)
			}
		}
	}
}

func TestARestartIsAFaultOnlyAfterItsTime(t *testing.T) {
	now := withSilentMember().Now
	soon, justNow, longAgo := now.Add(time.Second), now.Add(-time.Second), now.Add(-time.Hour)
	for pod, isFault := range map[guard.Pod]bool{
		{Terminating: true, StopsBy: soon}:                   false,
		{Terminating: true, StopsBy: longAgo}:                true,
		{Terminating: true, StopsBy: soon, NodeSilent: true}: true,
		{Created: justNow}:                                   false,
		{Created: justNow, Ready: true}:                      false,
		{Created: justNow, Trouble: guard.ImageTrouble}:      true,
		{Created: longAgo}:                                   true,
	} {
		f := withSilentMember()
		pod.Exists, pod.Owned = true, true
		f.Pods[2], f.Members[2].Problem = pod, guard.Unreachable
		if found := firstTrouble(f); (found.Cause != "") != isFault {
			t.Errorf("%+v: %s", pod, found)
		}
	}
}

// Case ET-16 in test/cases.
func TestMembersWithAnOutdatedCAAreRestartedOneAtATime(t *testing.T) {
	// A member serves (s), refuses clients (c), serves with an old CA for peers (p), is kept out by its peers (k),
	// hangs (h), or terminates (t).
	for members, next := range map[string]string{
		"ccc": "etcd-2", "cck": "etcd-1", "ccs": "etcd-1", "css": "etcd-0", "ppk": "etcd-1",
		"cct": "", "sch": "", "pps": "", "ssk": "",
	} {
		f := withSilentMember()
		f.Pods[2], f.Members[2], f.Members[2].ID = f.Pods[1], f.Members[1], 3
		f.Signs, f.Runs = map[string]Signs{}, map[string]Run{}
		for i, state := range members {
			switch name := f.Set.PodName(i); state {
			case 'c':
				f.Members[i] = guard.Member{Problem: guard.CertificateRefused, OutdatedCA: true}
			case 'p':
				f.Signs[name] = Signs{NewCA: NewCA{Source: "Secret tls", IsForPeers: true}}
			case 'k':
				f.Members[i], f.Signs[name] = guard.Member{}, Signs{HasValidPeerCertificate: true}
				f.Runs[name] = Run{Joining: true, PeerError: "remote error: tls: expired certificate"}
			case 'h':
				f.Members[i] = guard.Member{}
			case 't':
				f.Members[i], f.Pods[i].Terminating, f.Pods[i].StopsBy = guard.Member{}, true, f.Now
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
		f.Signs = map[string]Signs{"etcd-2": {Policy: Policy{Gap: "deny-all"}}}
		f.Runs = map[string]Run{"etcd-2": {Joining: true, PeerError: peerError}}
		isNote := len(Join(f).Notes()) > 0
		if found := firstTrouble(f); strings.Contains(found.Evidence, "deny-all") != isCause || isNote == isCause {
			t.Errorf("%s: %s", peerError, found)
		}
	}
}

func TestNoRestartIsAdvisedForACAThatRefusesThePeers(t *testing.T) {
	f := withSilentMember()
	f.Signs = map[string]Signs{"etcd-0": {NewCA: NewCA{Source: "Secret tls", Refusal: "unknown authority"}}}
	if note := Join(f).Notes()[0]; note.Command != "" || !strings.Contains(note.Text, "unknown authority") {
		t.Error(note)
	}
}
