package pulumi

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/knative/ingress"
	"github.com/etcdroll/etcdroll/test/knative/install"
)

// exampleTimeout is for a rollout with the default cooldown and a real DNS cache.
const exampleTimeout = 8 * time.Minute

// exampleStack is a stack with several sets, such as a copy of examples/pulumi.
type exampleStack struct {
	*project
	sets map[string]*observer.Observer // by NAMESPACE/NAME
}

// For the two halts, the test turns off the rehearsals that would prevent them, and shortens readyTimeoutSeconds.
func TestTheExampleRunsOnKnative(t *testing.T) {
	if !*example {
		t.Skip("needs -example, for a cluster of its own with Knative and a real DNS cache")
	}
	s := newExampleStack(t)
	registry, stop, err := shared.StartRegistry(s.ctx)
	must(t, err)
	t.Cleanup(stop)

	s.Log("from nothing, one pulumi up installs etcdroll and both sets")
	s.kubectl("label nodes --all --overwrite pool=blue")
	s.runBlock("pulumi-example-certificate")
	s.runBlock("pulumi-example-up", "REGISTRY="+registry, "DIGESTS="+s.push(registry, "first"))
	s.observe("admin", "etcd", access.Access{})
	s.observe("tenants", "keyspace", s.withCertificate("any.keyspace.tenants.svc"))
	s.checkApp("blue", s.image)

	s.Log("new images reach the trigger and the function")
	digests := s.push(registry, "second")
	s.configure("digests " + digests)
	s.up().mustSucceed(exampleTimeout)
	s.checkImages(digests)
	s.waitForNoFunction()

	s.Log("a new node selector rolls both sets at the same time")
	s.kubectl("label nodes --all --overwrite pool=green")
	from := s.marks()
	s.runBlock("pulumi-example-pool")
	reports := s.checkReports(from, 3)
	if a, b := reports[0].Replaced, reports[1].Replaced; a[0].Deleted.After(b[2].Deleted) || b[0].Deleted.After(a[2].Deleted) {
		s.Errorf("one set was rolled after the other: %+v, %+v", a, b)
	}
	s.checkApp("green", s.image)
	for id, set := range s.sets {
		if history := set.Set().Annotations[keys.AnnotationHistory]; !strings.Contains(history, `"rehearsals":`) {
			s.Errorf("%s was not rehearsed: %s", id, history)
		}
	}

	s.Log("a bad image fails with the reason, and the revert repairs it")
	s.edit("index.ts", "  readyTimeoutSeconds:", "  rehearse: false,\n  readyTimeoutSeconds:")
	from = s.marks()
	s.configure("readyTimeoutSeconds 45", "image registry.example/etcd:v3.6.99")
	s.up().mustFail(exampleTimeout, "Halted: PodBroken")
	s.waitUntilBoth("halted", halted)
	s.checkApp("green", s.image)
	s.configure("image " + s.image)
	s.up().mustSucceed(exampleTimeout)
	s.checkReports(from, 2) // the last pod got the bad image, and lost it again

	s.Log("a rollout to nodes that come late halts, and a CloudEvent resumes it")
	from = s.marks()
	s.configure("pool late")
	s.up().mustFail(exampleTimeout, "Halted: ")
	s.waitUntilBoth("halted", halted)
	s.checkApp("green", s.image)
	s.kubectl("label nodes --all --overwrite pool=late")
	s.waitUntilBoth("up", observer.View.AllUp)
	s.waitForNoFunction()
	for id := range s.sets {
		namespace, name, _ := strings.Cut(id, "/")
		answer := s.runBlock("resume-by-event", "SET="+name, "NS="+namespace, "HOME_NS=etcdroll", "FUNCTION=http://etcdroll-roll-fn.etcdroll.svc.cluster.local")
		if !strings.HasPrefix(answer, "resumed: ") {
			s.Fatalf("the answer to the event: %q", answer)
		}
	}
	s.up().mustSucceed(exampleTimeout)
	s.checkReports(from, 3)
	s.checkApp("late", s.image)

	s.waitForNoFunction()
	s.checkPreviewIsClean()

	s.Log("the preview judges a change in both apply modes")
	from = s.marks()
	s.checkVerdictsOfThePreview()
	s.edit("Pulumi.yaml", "  kubernetes:enableServerSideApply: {value: false}\n", "")
	s.up().mustSucceed(exampleTimeout)
	s.checkVerdictsOfThePreview()
	s.checkReports(from, 0)
}

func (s *exampleStack) checkVerdictsOfThePreview() {
	s.Helper()
	const running, harmless, harmful = `/etcd/data",`, `/etcd/data", "--snapshot-count=5000",`, `/etcd/other",`
	s.edit("etcd.ts", running, harmless)
	s.checkPreviewPasses("etcd", "keyspace")
	s.edit("etcd.ts", harmless, harmful)
	s.start("preview --stack=dev").mustFail(startTimeout, "DataMoves")
	s.edit("etcd.ts", harmful, running)
	s.edit("etcd.ts", "1Gi", "2Gi")
	s.mustRefuseImmutableField()
	s.edit("etcd.ts", "2Gi", "1Gi")
}

func newExampleStack(t *testing.T) *exampleStack {
	t.Helper()
	must(t, product.LoadImages(t.Context(), shared))
	must(t, install.Serving.Install(t.Context(), shared))
	_, err := ingress.Start(shared.Config)
	must(t, err)
	p := newFolder(t, filepath.Join(os.Getenv(envProjects), "example"))
	p.namespace = "example" // for the names of the logs
	t.Cleanup(func() {
		if t.Failed() {
			shared.SavePodLogs(p.ctx, "etcdroll,admin,tenants")
		}
	})
	return &exampleStack{project: p, sets: map[string]*observer.Observer{}}
}

// runBlock runs a block of the manual in the folder of the project, and returns what they print.
func (s *exampleStack) runBlock(name string, variables ...string) string {
	s.Helper()
	commands := blocks.Text(s, name)
	began := time.Now()
	shell := exec.CommandContext(s.Context(), "timeout", "-k", "5", "600", "sh", "-ec", commands)
	shell.Dir, shell.Env = s.dir, append(append(shared.KubectlEnv(), s.env...), variables...)
	out, err := shell.CombinedOutput()
	s.Logf("$ %s\n%s(%s)", commands, out, time.Since(began).Round(time.Second))
	must(s.T, err)
	return string(out)
}

func (s *exampleStack) configure(settings ...string) {
	s.Helper()
	for _, setting := range settings {
		s.start("config set " + setting).mustSucceed(startTimeout)
	}
}

// withCertificate reaches members with the certificate in the folder of the project.
func (s *exampleStack) withCertificate(serverName string) access.Access {
	s.Helper()
	certificate, err := tls.LoadX509KeyPair(filepath.Join(s.dir, "tls.crt"), filepath.Join(s.dir, "tls.key"))
	must(s.T, err)
	authority := x509.NewCertPool()
	authority.AddCert(certificate.Leaf)
	return access.Access{TLS: &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: authority, ServerName: serverName}}
}

// observe begins to watch a set and its members.
func (s *exampleStack) observe(namespace, name string, members access.Access) {
	s.Helper()
	o, err := observer.StartWith(s.ctx, shared.Client, namespace, name, members)
	must(s.T, err)
	s.Cleanup(o.Stop)
	s.waitForMembers(o)
	s.sets[namespace+"/"+name] = o
}

// push pushes a version of etcdroll, and returns the digests that make has printed.
func (s *exampleStack) push(registry, version string) string {
	s.Helper()
	out, err := output(s.ctx, filepath.Dir(pulumi.packages), "make", "--no-print-directory", "image-push", "REGISTRY="+registry,
		"VERSION="+version, "IMAGES=trigger roll-fn", "PLATFORMS=linux/"+runtime.GOARCH, "DIST="+s.TempDir())
	must(s.T, err)
	return out[strings.LastIndexByte(out, '\n')+1:]
}

// checkImages checks the Deployment of the trigger, and the one that Knative has made for the function.
func (s *exampleStack) checkImages(digests string) {
	s.Helper()
	revision := s.kubectl("get services.serving.knative.dev etcdroll-roll-fn --namespace=etcdroll --output=jsonpath={.status.latestReadyRevisionName}")
	for _, deployment := range []string{"etcdroll-trigger", revision + "-deployment"} {
		image := s.kubectl("get deployment " + deployment + " --namespace=etcdroll --output=jsonpath={.spec.template.spec.containers[0].image}")
		if _, digest, pinned := strings.Cut(image, "@"); !pinned || !strings.Contains(digests, digest) {
			s.Errorf("%s has the image %s, want one of %s", deployment, image, digests)
		}
	}
}

func (s *exampleStack) marks() map[string]observer.Mark {
	marks := map[string]observer.Mark{}
	for id, o := range s.sets {
		marks[id] = o.Mark()
	}
	return marks
}

// checkReports checks that both sets have converged with this many deletions of pods, and without a problem such as an unplanned election.
func (s *exampleStack) checkReports(from map[string]observer.Mark, deletions int) (reports []observer.Report) {
	s.Helper()
	for id, o := range s.sets {
		r, err := o.Report(from[id])
		must(s.T, err)
		s.Logf("%s: %d planned and %d unplanned elections, at most %d members down", id, r.Planned, r.Unplanned, r.MaxMembersDown)
		for _, problem := range r.Problems() {
			s.Errorf("%s: %s", id, problem)
		}
		if !r.Final.Converged() || len(r.Replaced) != deletions {
			s.Fatalf("%s: Pulumi returned after %d deletions, want %d: %s", id, len(r.Replaced), deletions, r.Final)
		}
		reports = append(reports, r)
	}
	return reports
}

func (s *exampleStack) waitUntilBoth(state string, condition func(observer.View) bool) {
	s.Helper()
	for id, o := range s.sets {
		must(s.T, o.Until(s.ctx, exampleTimeout, id+" is not "+state, condition))
	}
}

func (s *exampleStack) checkApp(pool, image string) {
	s.Helper()
	if got, want := s.kubectl("get configmap app --namespace=admin --output=jsonpath={.data.pool},{.data.image}"), pool+","+image; got != want {
		s.Errorf("the application has %s, want %s", got, want)
	}
}

func (s *exampleStack) waitForNoFunction() {
	s.Helper()
	began := time.Now()
	for ; s.kubectl("get pods --namespace=etcdroll --selector=serving.knative.dev/service --output=name") != ""; time.Sleep(time.Second) {
		if time.Since(began) > 2*time.Minute {
			s.Fatal("Knative does not stop the function")
		}
	}
	s.Logf("the function has no pod after %s", time.Since(began).Round(time.Second))
}

func halted(v observer.View) bool {
	return v.Set.Annotations[keys.AnnotationPhase] == string(rollout.PhaseHalted)
}
