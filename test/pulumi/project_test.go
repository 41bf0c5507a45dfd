package pulumi

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

const (
	rolloutTimeout = 4 * time.Minute  // for three members, while other tests run
	startTimeout   = 90 * time.Second // for a command that changes nothing, on a busy machine
)

// project is a Pulumi project with one stack. It has a namespace, in which etcdroll is installed.
type project struct {
	*testing.T
	ctx        context.Context
	namespace  string
	dir        string
	env        []string
	image      string        // of etcd
	function   *product.Part // etcdroll's function
	observer   *observer.Observer
	reportFrom observer.Mark // the end of the last report
}

// clientSideApply is for newProject.
const clientSideApply = false

// inBothModes runs a test with client-side apply and with server-side apply, at the same time.
func inBothModes(t *testing.T, test func(*project)) {
	t.Parallel()
	for name, serverSideApply := range map[string]bool{"client-side apply": false, "server-side apply": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newProject(t, serverSideApply))
		})
	}
}

// newProject creates a namespace with etcdroll, and an empty folder for the Pulumi program.
func newProject(t *testing.T, serverSideApply bool) *project {
	t.Helper()
	p := newFolder(t, t.TempDir())
	p.env = append(p.env, fmt.Sprint("PULUMI_K8S_ENABLE_SERVER_SIDE_APPLY=", serverSideApply))
	name, remove, err := shared.Namespace(p.ctx, "pulumi")
	must(t, err)
	t.Cleanup(remove)
	t.Cleanup(func() {
		if t.Failed() {
			shared.SavePodLogs(p.ctx, name)
		}
	})
	p.namespace = name
	p.install()
	p.linkPackages()
	return p
}

// newFolder prepares a folder for Pulumi's commands.
func newFolder(t *testing.T, dir string) *project {
	t.Helper()
	p := &project{T: t, ctx: context.Background(), dir: dir, image: etcdset.Image("3.6.16")}
	t.Cleanup(p.killAll)
	p.linkPrograms()
	p.env = []string{
		"PATH=" + filepath.Join(p.dir, "bin") + string(os.PathListSeparator) + os.Getenv("PATH"), "PULUMI_HOME=" + p.home(),
		"KUBECONFIG=" + shared.Kubeconfig, "PULUMI_KUBERNETES_SCHEMA=" + pulumi.schema,
		"PULUMI_BACKEND_URL=file://" + p.dir, "PULUMI_CONFIG_PASSPHRASE=none",
		"PULUMI_SKIP_UPDATE_CHECK=true", "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION=true", "PULUMI_NODEJS_TRANSPILE_ONLY=true",
	}
	return p
}

// home is the folder for Pulumi's own files, instead of ~/.pulumi.
func (p *project) home() string { return filepath.Join(p.dir, "home") }

// install starts etcdroll's trigger and its function. The function may delete a pod that a bad template has broken.
func (p *project) install() {
	p.Helper()
	built, err := programs()
	must(p.T, err)
	installation, err := product.Install(p.ctx, shared, built, p.namespace, overlay.WithPodDelete)
	must(p.T, err)
	p.function = p.stopAtEnd(installation.StartFunction())
	p.stopAtEnd(installation.StartTrigger(p.function.URL, "--leader-elect=false"))
}

// stopAtEnd stops a started program at the end of the test.
func (p *project) stopAtEnd(part *product.Part, err error) *product.Part {
	p.Helper()
	must(p.T, err)
	p.Cleanup(func() {
		part.Stop()
		if p.Failed() {
			p.Logf("log: %s", part.Log())
		}
	})
	return part
}

// linkPackages creates the packages that `npm install` would have installed.
func (p *project) linkPackages() {
	links := map[string]string{"node_modules/@pulumi": "node_modules/@pulumi", "node_modules/@etcdroll/pulumi": "."}
	for link, target := range links {
		p.link(link, filepath.Join(pulumi.packages, target))
	}
}

// linkPrograms creates the folder for PATH.
func (p *project) linkPrograms() {
	hash := regexp.MustCompile(`-[0-9a-f]+$`)
	for _, path := range pulumi.programs {
		name := hash.ReplaceAllString(filepath.Base(path), "")
		p.link(filepath.Join("bin", name), path)
	}
	built, err := programs()
	must(p.T, err)
	p.link("bin/kubectl-etcdroll", built.Plugin)
}

// link creates a symbolic link in the folder of the project.
func (p *project) link(name, target string) {
	p.Helper()
	name = filepath.Join(p.dir, name)
	must(p.T, os.MkdirAll(filepath.Dir(name), 0o755))
	must(p.T, os.Symlink(target, name))
}

func (p *project) write(file, text string) {
	p.Helper()
	must(p.T, os.WriteFile(filepath.Join(p.dir, file), []byte(text), 0o644))
}

// writeProgram writes the example of EtcdRollout in docs/reference/pulumi.md, and its manifest.
func (p *project) writeProgram(note string) {
	p.Helper()
	page, err := os.ReadFile("../../docs/reference/pulumi.md")
	must(p.T, err)
	example := regexp.MustCompile("```ts\n([^`]*new EtcdRollout[^`]*)```").FindSubmatch(page)
	p.writeIndex(string(example[1]))
	p.write("etcd.yaml", p.manifest(note))
}

// writeIndex writes a program in TypeScript.
func (p *project) writeIndex(code string) {
	p.Helper()
	p.write("index.ts", code)
	p.write("Pulumi.yaml", "{name: etcd, runtime: nodejs}")
}

// edit replaces a text in a file of the program.
func (p *project) edit(file, old, replacement string) {
	p.Helper()
	text, err := os.ReadFile(filepath.Join(p.dir, file))
	must(p.T, err)
	if !strings.Contains(string(text), old) {
		p.Fatalf("%s does not contain %q:\n%s", file, old, text)
	}
	p.write(file, strings.ReplaceAll(string(text), old, replacement))
}

// manifest returns the manifest of etcd. The note is a variable in the pod template, so a new note causes a rollout.
func (p *project) manifest(note string) string {
	p.Helper()
	text, err := os.ReadFile("testdata/etcd.yaml")
	must(p.T, err)
	return strings.NewReplacer("NAMESPACE", p.namespace, "IMAGE", p.image, "TEXT", note).Replace(string(text))
}

// create creates the stack and runs the first `pulumi up`.
func (p *project) create() {
	p.Helper()
	p.start("stack init dev").mustSucceed(startTimeout)
	up := p.up()
	p.startObserver()
	up.mustSucceed(rolloutTimeout)
	p.waitForMembers(p.observer)
	p.reportFrom = p.observer.Mark() // while the members start for the first time, some of them are down
}

func (p *project) waitForMembers(o *observer.Observer) {
	p.Helper()
	must(p.T, o.Until(p.ctx, rolloutTimeout, "the pods are not Ready", observer.View.AllUp))
	must(p.T, o.UntilMembersHaveJoined(p.ctx, startTimeout))
}

// kubectl returns the output of a command such as "get pods".
func (p *project) kubectl(arguments string) string {
	p.Helper()
	out, err := shared.Kubectl(p.ctx, nil, strings.Fields(arguments)...)
	must(p.T, err)
	return strings.TrimSpace(string(out))
}

// startObserver waits until Pulumi has created the StatefulSet.
func (p *project) startObserver() {
	p.Helper()
	for deadline := time.Now().Add(startTimeout); ; time.Sleep(100 * time.Millisecond) {
		_, err := shared.Client.AppsV1().StatefulSets(p.namespace).Get(p.ctx, "etcd", metav1.GetOptions{})
		if err == nil {
			break
		}
		if !apierrors.IsNotFound(err) || time.Now().After(deadline) {
			p.Fatalf("pulumi has not created the StatefulSet: %v", err)
		}
	}
	var err error
	p.observer, err = observer.Start(p.ctx, shared.Client, p.namespace, "etcd")
	must(p.T, err)
	p.Cleanup(p.observer.Stop)
}

// waitUntil waits until the condition was true, even for a short time.
func (p *project) waitUntil(failure string, condition func(observer.SetState) bool) {
	p.Helper()
	must(p.T, p.observer.UntilSeen(p.ctx, rolloutTimeout, failure, condition))
}

func (p *project) statefulSet() *appsv1.StatefulSet {
	p.Helper()
	set, err := shared.Client.AppsV1().StatefulSets(p.namespace).Get(p.ctx, "etcd", metav1.GetOptions{})
	must(p.T, err)
	return set
}

// checkConverged checks that the rollout of this note has finished. Call it right after Pulumi has returned.
func (p *project) checkConverged(note string) {
	p.Helper()
	set := p.statefulSet()
	converged, latest := set.Annotations[keys.AnnotationConvergedRevision], set.Status.UpdateRevision
	if converged != latest || set.Status.ObservedGeneration != set.Generation {
		p.Errorf("Pulumi returned too early: converged revision %q, update revision %q, status %+v", converged, latest, set.Status)
	}
	if partition := *set.Spec.UpdateStrategy.RollingUpdate.Partition; partition < *set.Spec.Replicas {
		p.Errorf("Pulumi returned while Kubernetes could still replace pods: partition %d", partition)
	}
	pods, err := shared.Client.CoreV1().Pods(p.namespace).List(p.ctx, metav1.ListOptions{LabelSelector: "app=etcd"})
	must(p.T, err)
	if len(pods.Items) != 3 {
		p.Errorf("there are %d pods", len(pods.Items))
	}
	for _, pod := range pods.Items {
		if !slices.Contains(pod.Spec.Containers[0].Env, corev1.EnvVar{Name: "NOTE", Value: note}) {
			p.Errorf("Pulumi returned before %s was replaced", pod.Name)
		}
	}
}

// checkReport checks that nothing went wrong since the last report: for example, that at most one member was down.
func (p *project) checkReport() {
	p.Helper()
	r, err := p.observer.Report(p.reportFrom)
	must(p.T, err)
	for _, problem := range r.Problems() {
		p.Error(problem)
	}
	p.reportFrom = p.observer.Mark()
}

// checkPreviewIsClean checks that Pulumi wants to change nothing.
func (p *project) checkPreviewIsClean() {
	p.Helper()
	p.start("preview --expect-no-changes --diff --stack=dev").mustSucceed(startTimeout)
}
