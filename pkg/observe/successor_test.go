package observe_test

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

type edit = func(*corev1.PodSpec)

// change is a healthy cluster of three members whose template differs from its pods.
type change struct {
	*observetest.Cluster
	t *testing.T
}

func peerURL(scheme, pod string) string { return scheme + "://" + pod + ".etcd.db.svc:2380" }

// newChange applies before to the pods and the template, and after to the template alone.
func newChange(t *testing.T, before, after edit) change {
	c := change{observetest.New(3).Outdated(), t}
	spec := &c.StatefulSet.Spec.Template.Spec
	spec.Containers[0].Env = []corev1.EnvVar{{Name: "POD", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.name"}}}}
	all(flags("--name=$(POD)", "--listen-peer-urls=http://0.0.0.0:2380", "--initial-advertise-peer-urls="+peerURL("http", "$(POD)")), before)(spec)
	for _, pod := range c.Pods {
		pod.Spec = *spec.DeepCopy()
	}
	all(after)(spec)
	c.listPeersAs("http")
	return c
}

func (c change) listPeersAs(scheme string) {
	for _, m := range c.Members {
		for i := range m.Peers {
			m.Peers[i].URLs = peerURL(scheme, m.Peers[i].Name)
		}
	}
}

func all(edits ...edit) edit {
	return func(s *corev1.PodSpec) {
		for _, e := range edits {
			if e != nil {
				e(s)
			}
		}
	}
}

// flags sets flags of etcd. One that ends in = is removed.
func flags(words ...string) edit {
	return func(s *corev1.PodSpec) {
		c := &s.Containers[0]
		for _, word := range words {
			name, _, _ := strings.Cut(word, "=")
			c.Args = slices.DeleteFunc(c.Args, func(old string) bool { return strings.HasPrefix(old+"=", name+"=") })
			if !strings.HasSuffix(word, "=") {
				c.Args = append(c.Args, word)
			}
		}
	}
}

func container(edit func(*corev1.Container)) edit {
	return func(s *corev1.PodSpec) { edit(&s.Containers[0]) }
}

func image(name string) edit { return container(func(c *corev1.Container) { c.Image = name }) }

func variable(name, value string) edit {
	return container(func(c *corev1.Container) { c.Env = append(c.Env, corev1.EnvVar{Name: name, Value: value}) })
}

func secretVariable(name, secret string) edit {
	return container(func(c *corev1.Container) {
		from := &corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: secret}, Key: "value"}
		c.Env = append(c.Env, corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: from}})
	})
}

func variablesFrom(secret string) edit {
	return container(func(c *corev1.Container) {
		c.EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: secret}}}}
	})
}

// mounted puts a volume at a path, in place of the one that is there.
func mounted(path string, source corev1.VolumeSource) edit {
	return func(s *corev1.PodSpec) {
		name := strings.ReplaceAll(path[1:], "/", "-")
		s.Volumes = append(slices.DeleteFunc(s.Volumes, func(v corev1.Volume) bool { return v.Name == name }), corev1.Volume{Name: name, VolumeSource: source})
		c := &s.Containers[0]
		c.VolumeMounts = slices.DeleteFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == path })
		c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: path})
	}
}

func secretAt(path, name string) edit {
	return mounted(path, corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: name}})
}

func configMapAt(path, name string) edit {
	return mounted(path, corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: name}}})
}

func account(name string) edit { return func(s *corev1.PodSpec) { s.ServiceAccountName = name } }

// inScript moves the command line into a shell script that begins with these lines.
func inScript(lines string) edit {
	return container(func(c *corev1.Container) {
		c.Command, c.Args = []string{"sh", "-c", lines + "\nexec etcd " + strings.Join(c.Args, " ")}, nil
	})
}

func (c change) decide(intent roll.Intent) (*observe.Observation, roll.Decision) {
	c.t.Helper()
	observer := observe.Observer{API: c.Cluster, NewEtcdAPI: func(snapshot.Limits) members.API { return c.Cluster }, Clock: func() time.Time { return c.Now }, Log: slog.New(slog.DiscardHandler)}
	s, d, err := observer.Decide(c.t.Context(), events.Target{Namespace: "db", Name: "etcd"}, intent)
	if err != nil {
		c.t.Fatal(err)
	}
	return s, d
}

// expect checks the keys of the findings that block the rollout. Without any, a pod must be taken down.
func (c change) expect(keys ...string) roll.Decision {
	c.t.Helper()
	s, d := c.decide(roll.Intent{})
	var got []string
	for _, f := range d.Verdict.ByCause(s.Snapshot, roll.Predict(s.Observed).Plan).Objections() {
		got = append(got, f.Key)
	}
	if !slices.Equal(got, keys) || (d.Disruption() == roll.InterruptsMember) != (len(keys) == 0) {
		c.t.Errorf("findings %q, want %q: %s", got, keys, d)
	}
	return d
}

// expectEviction checks the first finding that refuses the eviction of etcd-1; "" means that it is allowed.
func (c change) expectEviction(key string) {
	c.t.Helper()
	_, d := c.decide(roll.Intent{Kind: roll.Evict, PodUID: "uid-etcd-1", Request: "r"})
	if isAllowed := d.Write != nil && d.Write.Record.Eviction != nil; isAllowed != (key == "") || !strings.Contains(d.Message, key) {
		c.t.Errorf("want %q: %s", key, d)
	}
}

// converge lets etcdroll finish a rollout of the pods' template, and makes the revision new again.
func (c change) converge() {
	c.t.Helper()
	c.StatefulSet.Status.UpdateRevision = fixture.OldRevision
	_, d := c.decide(roll.Intent{})
	if d.Outcome != roll.Converged {
		c.t.Fatal(d)
	}
	record, err := stored.EncodeRecord(d.Write.Record)
	if err != nil {
		c.t.Fatal(err)
	}
	c.StatefulSet.Annotations[keys.AnnotationRollout] = record
	c.Outdated()
}

func (c change) forbid(call string) {
	c.Fails[call] = slices.Repeat([]error{fixture.Forbidden("secrets")}, 9)
}

// Case ET-45 in test/checks/cases.
func TestEachConflictWithTheStoredStateBlocksTheFirstRestart(t *testing.T) {
	mount := func(edit func(*corev1.VolumeMount)) edit {
		return container(func(c *corev1.Container) { edit(&c.VolumeMounts[0]) })
	}
	user := func(group *int64) edit {
		return func(s *corev1.PodSpec) {
			s.SecurityContext = &corev1.PodSecurityContext{RunAsUser: new(int64(1000)), FSGroup: group}
		}
	}
	otherClaim := corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "other"}}
	ownScript := container(func(c *corev1.Container) { c.Command, c.Args = []string{"/start"}, nil })
	for name, test := range map[string]struct {
		before, after edit
		want          string
	}{
		"another data directory":          {nil, flags("--data-dir=/var/lib/etcd/other"), "DataMoves"},
		"a line end in the directory":     {nil, flags("--data-dir=/var/lib/etcd/data\n"), "DataMoves"},
		"the directory in a variable":     {nil, all(flags("--data-dir="), variable("ETCD_DATA_DIR", "/var/lib/etcd")), "DataMoves"},
		"the directory in a script":       {nil, all(flags("--data-dir=$D/x"), inScript("D=/var/lib/etcd")), "DataMoves"},
		"only the first pod moves":        {nil, all(flags("--data-dir=$D"), inScript(`D=/var/lib/etcd/data; if [ $POD = etcd-0 ]; then D=$D/0; fi`)), "DataMoves"},
		"a subPath":                       {nil, mount(func(m *corev1.VolumeMount) { m.SubPath = "etcd" }), "DataMoves"},
		"another claim":                   {nil, mounted("/var/lib/etcd", otherClaim), "DataMoves"},
		"a volume over the WAL":           {nil, mounted("/var/lib/etcd/data/member/wal", otherClaim), "DataMoves"},
		"a directory for the WAL":         {nil, flags("--wal-dir=/var/lib/etcd/wal"), "DataMoves"},
		"from no volume to the claim":     {flags("--data-dir=/tmp/data"), flags("--data-dir=/var/lib/etcd/data"), "DataMoves"},
		"a directory from another Secret": {all(flags("--data-dir=/var/lib/etcd/$(D)"), secretVariable("D", "a")), secretVariable("D", "b"), "ValueUnknown/data-dir"},
		"a read-only mount":               {nil, mount(func(m *corev1.VolumeMount) { m.ReadOnly = true }), "DataNotWritable/readOnly"},
		"another user":                    {nil, user(nil), "DataNotWritable/runAsUser"},
		"another name":                    {nil, flags("--name=member-$(POD)"), "NameChanges"},
		"no name":                         {nil, flags("--name="), "NameChanges"},
		"peer TLS at once":                {nil, flags("--listen-peer-urls=https://0.0.0.0:2380", "--peer-auto-tls"), "PeerURLMismatch"},
		"another peer port":               {nil, flags("--listen-peer-urls=http://0.0.0.0:2390"), "PeerURLMismatch"},
		"peers on loopback":               {nil, flags("--listen-peer-urls="), "PeerURLMismatch"},
		"another peer host":               {nil, flags("--initial-advertise-peer-urls=http://$(POD).other:2380"), "PeerURLMismatch"},
		"a listener without certificate":  {nil, flags("--listen-peer-urls=http://0.0.0.0:2380,https://0.0.0.0:2382"), "PeerCertificateInvalid"},
		"a quota below the size":          {nil, flags("--quota-backend-bytes=1000000"), "QuotaTooSmall"},
		"a quota as Helm prints it":       {nil, variable("ETCD_QUOTA_BACKEND_BYTES", "8.589934592e+09"), "QuotaTooSmall"},
		"a quota from a Secret":           {nil, secretVariable("ETCD_QUOTA_BACKEND_BYTES", "a"), "ValueUnknown/quota-backend-bytes"},
		"no fsync":                        {nil, flags("--unsafe-no-fsync"), "DangerousFlag/unsafe-no-fsync"},
		"the data of v2 is dropped":       {nil, flags("--v2-deprecation=write-only-drop-data"), "DangerousFlag/v2-deprecation"},
		"a flag and its variable":         {nil, variable("ETCD_DATA_DIR", "/var/lib/etcd/data"), "FlagsInvalid/data-dir"},
		"too few heartbeats":              {nil, flags("--heartbeat-interval=500"), "FlagsInvalid/election-timeout"},
		"slower heartbeats":               {nil, flags("--heartbeat-interval=1000", "--election-timeout=10000"), "ElectionsLikely"},
		"an image without version":        {nil, image("registry.example/etcd:latest"), ""},
		"another digest":                  {image("registry.example/etcd@sha256:1"), image("registry.example/etcd@sha256:2"), ""},
		"a build number":                  {nil, image("x/platform-etcd:2.4.1"), ""},
		"variables that may be etcd's":    {nil, variablesFrom("etcd-variables"), "ValueUnknown/etcd-variables"},
		"other arguments for the image":   {all(ownScript, variable("ETCD_DATA_DIR", "/var/lib/etcd")), flags("--mode=b"), "ValueUnknown"},
		"a missing ServiceAccount":        {nil, account("missing"), "ObjectMissing/missing"},
		"a missing Secret":                {nil, secretAt("/more", "missing"), "ObjectMissing/missing"},
		"a missing key":                   {nil, secretVariable("X", "password"), "ObjectMissing/password"},
		"a missing ConfigMap":             {nil, configMapAt("/more", "missing"), "ObjectMissing/missing"},

		"nothing but the revision":       {},
		"a patch version":                {nil, image("mirror.example/etcd:v3.6.17"), ""},
		"a patch version of a wrapper":   {image("x/wrapper:v0.4.0"), image("y/wrapper:v0.4.1"), ""},
		"the same image without version": {image("x/etcd"), flags("--log-level=debug"), ""},
		"the same files at another path": {nil, all(mount(func(m *corev1.VolumeMount) { m.MountPath = "/d" }), flags("--data-dir=/d/data/")), ""},
		"the same files by a subPath":    {nil, all(mount(func(m *corev1.VolumeMount) { m.SubPath = "data" }), flags("--data-dir=/var/lib/etcd")), ""},
		"the default place of the WAL":   {nil, flags("--wal-dir=/var/lib/etcd/data/member/wal"), ""},
		"the same flags in a script":     {nil, inScript("set -e"), ""},
		"another user with an fsGroup":   {nil, user(new(int64(1000))), ""},
		"a lower quota that is enough":   {nil, flags("--quota-backend-bytes=2000000"), ""},
		"a second peer listener":         {nil, flags("--listen-peer-urls=http://0.0.0.0:2380,https://0.0.0.0:2382", "--peer-auto-tls"), ""},
		"a longer election timeout":      {nil, flags("--heartbeat-interval=500", "--election-timeout=5000"), ""},
		"the same unreadable variables":  {variablesFrom("etcd-variables"), flags("--log-level=debug"), ""},
		"variables that are not etcd's":  {nil, variablesFrom("password"), ""},
		"the same script of an image":    {all(ownScript, variable("ETCD_DATA_DIR", "/var/lib/etcd")), variable("LOG", "debug"), ""},
		"a dangerous flag is removed":    {flags("--force-new-cluster", "--unsafe-no-fsync"), flags("--force-new-cluster=", "--unsafe-no-fsync="), ""},
		"a readable script":              {container(func(c *corev1.Container) { c.Command = []string{"sh", "-c", "((( --data-dir=/var/lib/etcd/data", "-"} }), container(func(c *corev1.Container) { c.Command = []string{"etcd"} }), ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, test.before, test.after)
			for name, key := range map[string]string{"a": "value", "b": "value", "password": "PASSWORD", "etcd-variables": "ETCD_WAL_DIR"} {
				c.Secrets[name] = &corev1.Secret{Data: map[string][]byte{key: []byte("s3cret")}}
			}
			for _, m := range c.Members {
				m.Quota = snapshot.DefaultQuota
			}
			if d := c.expect(strings.Fields(test.want)...); strings.Contains(d.Message, "s3cret") {
				t.Errorf("the message has a value of a Secret: %s", d.Message)
			}
		})
	}
}

func TestAHigherQuotaIsNotBlockedByTheFullDatabase(t *testing.T) {
	c := newChange(t, flags("--quota-backend-bytes=1050000"), flags("--quota-backend-bytes=9000000"))
	for _, m := range c.Members {
		m.Quota = 1050000
	}
	c.expect()
}

func TestAConfigMapThatIsEditedInPlaceIsComparedWithTheRecord(t *testing.T) {
	file := func(dir, peers string) *corev1.ConfigMap {
		return &corev1.ConfigMap{Data: map[string]string{"etcd.yaml": fmt.Sprintf(
			"name: {etcd-0: etcd-0, etcd-1: etcd-1, etcd-2: etcd-2}\ndata-dir: %s\nlisten-client-urls: http://0.0.0.0:2379\nlisten-peer-urls: %s", dir, peers)}}
	}
	const dir, peers = "/var/lib/etcd/data", "http://0.0.0.0:2380"
	for want, edited := range map[string]*corev1.ConfigMap{
		"": file(dir+"/", peers), "DataMoves": file(dir+"2", peers), "PeerURLMismatch": file(dir, peers+"1"),
		"DangerousFlag/unsafe-no-fsync": file(dir, peers+"\nunsafe-no-fsync: true"), "ElectionsLikely": file(dir, peers+"\nheartbeat-interval: 1000\nelection-timeout: 5000"),
	} {
		c := newChange(t, all(configMapAt("/conf", "conf"), container(func(c *corev1.Container) { c.Args = []string{"--config-file=/conf/etcd.yaml"} })), nil)
		c.ConfigMaps["conf"] = file(dir, peers)
		c.converge()
		c.ConfigMaps["conf"] = edited
		c.expect(strings.Fields(want)...)
	}
}

func TestTheRevertOfAHarmfulChangeIsNotBlocked(t *testing.T) {
	for _, revision := range []string{fixture.OldRevision, "etcd-c"} {
		c := newChange(t, nil, nil)
		c.StatefulSet.Status.UpdateRevision, c.MayDelete = revision, true
		broken := c.Pods["etcd-2"]
		flags("--data-dir=/var/lib/etcd/other")(&broken.Spec)
		broken.Labels[keys.PodRevisionLabel], broken.Status.Conditions[0].Status = fixture.NewRevision, corev1.ConditionFalse
		broken.Status.ContainerStatuses[0].State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
		*c.Members[2] = fixture.Unreachable()
		c.expect()
	}
}

// Case ET-45 in test/checks/cases.
func TestAnOverrideWaivesOneFinding(t *testing.T) {
	shortGrace := func(s *corev1.PodSpec) { s.TerminationGracePeriodSeconds = new(int64(1)) }
	c := newChange(t, nil, all(shortGrace, flags("--force-new-cluster", "--name=x", "--unsafe-no-fsync")))
	open := []string{"GraceTooShort", "RestartRisk/force-new-cluster", "NameChanges", "DangerousFlag/unsafe-no-fsync"}
	var overrides []snapshot.Override
	for i, gate := range []snapshot.Gate{guard.TemplateSafe, guard.TemplateSafe, guard.ChangeSafe, guard.ChangeSafe} {
		c.expect(open[i:]...)
		overrides = append(overrides, snapshot.Override{Gate: gate, Finding: open[i], Revision: fixture.NewRevision, Until: c.Now.Add(time.Hour), Reason: "why"})
		c.StatefulSet.Annotations[keys.AnnotationOverride] = observe.FormatOverrides(overrides)
	}
	if d := c.expect(); len(d.Write.Record.Overrides) != 2 {
		t.Errorf("the record has the overrides %q", d.Write.Record.Overrides)
	}
	c.StatefulSet.Annotations[keys.AnnotationOverride] = "gate=TemplateSafe,revision=etcd-b,until=2030-01-01T00:00:00Z,reason=the whole gate"
	c.expect(open[2:]...)
	c.StatefulSet.Annotations[keys.AnnotationOverride] = "gate=TemplateSafe,finding=NameChanges,revision=etcd-b,until=2030-01-01T00:00:00Z,reason=x"
	if _, d := c.decide(roll.Intent{}); d.Reason != rollout.ReasonConfigInvalid {
		t.Errorf("a finding of another gate: %s", d)
	}
}

func TestAnOverrideForAnEarlierVersionStillWaivesItsFinding(t *testing.T) {
	hidden := container(func(c *corev1.Container) { c.Command, c.Args = []string{"/start"}, nil })
	withSpace := container(func(c *corev1.Container) { c.Args = append(c.Args, "--snapshot-count 5") })
	before := all(flags("--quota-backend-bytes=8000000000", "--data-dir="), variable("ETCD_DATA_DIR", "/var/lib/etcd/data"))
	for name, test := range map[string]struct {
		after        edit
		keys, others []string
	}{
		"settings that cannot be seen": {hidden, []string{"NameChanges", "PeerURLMismatch", "QuotaTooSmall", "ValueUnknown"}, nil},
		"a space in an argument":       {withSpace, []string{"FlagsInvalid/snapshot-count 5"}, nil},
		"another doubt about the name": {
			all(flags("--name="), secretVariable("ETCD_NAME", "a")), []string{"NameChanges"}, []string{"ValueUnknown/name"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, before, test.after)
			c.Secrets["a"] = &corev1.Secret{Data: map[string][]byte{"value": []byte("x")}}
			for _, m := range c.Members {
				m.DBSize, m.Quota = 3<<30, 8000000000
			}
			var overrides []snapshot.Override
			for _, key := range test.keys {
				overrides = append(overrides, snapshot.Override{
					Gate: guard.ChangeSafe, Finding: key, Revision: fixture.NewRevision, Until: c.Now.Add(time.Hour), Reason: "why",
				})
			}
			c.StatefulSet.Annotations[keys.AnnotationOverride] = observe.FormatOverrides(overrides)
			c.expect(test.others...)
		})
	}
}

func TestANewCauseGetsANewMessage(t *testing.T) {
	c := newChange(t, nil, flags("--name=x"))
	for _, next := range []edit{nil, flags("--unsafe-no-fsync"), flags("--name=$(POD)")} {
		all(next)(&c.StatefulSet.Spec.Template.Spec)
		_, d := c.decide(roll.Intent{})
		if d.Write == nil {
			t.Fatalf("not written: %s", d)
		}
		c.StatefulSet.Annotations = stored.StatusAnnotations(d.Write.Status)
		c.StatefulSet.Annotations[keys.AnnotationRollout], _ = stored.EncodeRecord(d.Write.Record)
		if _, again := c.decide(roll.Intent{}); again.Write != nil {
			t.Errorf("written twice: %s", again)
		}
	}
}

// Case ET-46 in test/checks/cases.
func TestAnEvictionIsJudgedByTheRevisionThatThePodWillGet(t *testing.T) {
	t.Run("a harmful template does not delay it", func(t *testing.T) {
		newChange(t, nil, all(flags("--data-dir=/tmp", "--name=x"), image("x/etcd:v3.4.1"))).expectEviction("")
	})
	t.Run("a late rollback", func(t *testing.T) {
		c := newChange(t, image("x/etcd:v3.7.3"), image("x/etcd:v3.6.16"))
		c.StatefulSet.Status.CurrentRevision = fixture.NewRevision
		for _, m := range c.Members {
			m.Version = "3.7.3"
		}
		c.expectEviction(string(guard.UpgradeSupported))
		c.Members[0].Version = "3.6.16" // the cluster version has not risen yet
		c.expectEviction("")
	})
	t.Run("the ServiceAccount of the old template", func(t *testing.T) {
		c := newChange(t, account("first"), account("second"))
		c.ServiceAccounts = []string{"first", "second"}
		c.expectEviction("")
		c.ServiceAccounts = []string{"second"}
		c.expectEviction("ServiceAccount first")
		c.ServiceAccounts = []string{"first", "second"}
		c.forbid("get serviceaccount first")
		c.expectEviction("")
	})
	t.Run("the Secret of the old template", func(t *testing.T) {
		newChange(t, secretAt("/more", "first"), secretAt("/more", "second")).expectEviction("Secret first")
	})
	t.Run("an updated pod falls back", func(t *testing.T) {
		c := newChange(t, nil, flags("--data-dir=/var/lib/etcd/moved"))
		c.Pods["etcd-1"].Spec, c.Pods["etcd-1"].Labels[keys.PodRevisionLabel] = c.StatefulSet.Spec.Template.Spec, fixture.NewRevision
		c.expectEviction(string(guard.ChangeSafe))
	})
}

func TestWhatCannotBeReadAndDoesNotChangeIsANote(t *testing.T) {
	c := newChange(t, all(account("etcd"), secretAt("/more", "unrelated")), nil)
	c.forbid("get serviceaccount etcd")
	if note := c.expect().Verdict.Get(guard.ChangeSafe).Note; !strings.Contains(note, "ServiceAccount etcd") || c.Count("get secret unrelated") > 0 {
		t.Errorf("note %q, requests %q", note, c.Calls)
	}
	c.Fails["get serviceaccount etcd"] = []error{fmt.Errorf("timeout")}
	observer := observe.Observer{API: c.Cluster, NewEtcdAPI: func(snapshot.Limits) members.API { return c.Cluster }, Clock: time.Now}
	if _, d, err := observer.Decide(t.Context(), events.Target{Namespace: "db", Name: "etcd"}, roll.Intent{}); err == nil {
		t.Errorf("after a timeout: %s", d)
	}
}

// Case ET-45 in test/checks/cases.
func TestAnUnreadableScriptBlocksUntilExactlyThatScriptIsAccepted(t *testing.T) {
	sidecar := func(script string) edit {
		return func(s *corev1.PodSpec) {
			s.Containers = append(s.Containers[:1:1], corev1.Container{Name: "backup", Command: []string{"sh", "-c", script}})
		}
	}
	c := newChange(t, nil, sidecar("if then"))
	_, d := c.decide(roll.Intent{})
	f := d.Verdict.Get(guard.TemplateSafe)
	if d.Outcome != roll.Blocked || f.Code != snapshot.CodeScriptUnreadable {
		t.Fatal(d)
	}
	c.StatefulSet.Annotations[keys.AnnotationConfig], c.ConfigMaps["roll"] = "roll", &corev1.ConfigMap{Data: map[string]string{settings.ConfigKey: f.Setting.YAML()}}
	c.expect()
	sidecar("if  then")(&c.StatefulSet.Spec.Template.Spec)
	if _, d := c.decide(roll.Intent{}); d.Outcome != roll.Blocked {
		t.Errorf("another script: %s", d)
	}
}

func TestNameAndPeerURLAreCheckedWhileTwoMembersAreDown(t *testing.T) {
	for want, after := range map[snapshot.Code]edit{
		snapshot.CodeNameChanges:     flags("--name=new-$(POD)"),
		snapshot.CodePeerURLMismatch: flags("--listen-peer-urls=http://0.0.0.0:2390"),
	} {
		c := newChange(t, nil, after)
		*c.Members[1], *c.Members[2] = fixture.Unreachable(), fixture.Unreachable()
		s, _ := c.decide(roll.Intent{})
		for _, down := range []int{1, 2} {
			found := s.Successors[down].Conflicts
			if !slices.ContainsFunc(found, func(f snapshot.Conflict) bool { return f.Code == want }) {
				t.Errorf("etcd-%d lacks %s: %+v", down, want, found)
			}
		}
	}
}
