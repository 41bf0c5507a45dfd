package config

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/template/rehearsal"
	"github.com/etcdroll/etcdroll/test/config/overlay"
)

// The validations of the policies of jobs, each by a part of its expression.
const (
	refusesForeignJobs   = "o.apiVersion"
	refusesSelectors     = "manualSelector"
	refusesManyPods      = "backoffLimit"
	refusesTheNode       = "hostPID"
	refusesVolumes       = "clusterTrustBundle"
	refusesSharing       = "has(volume.emptyDir)"
	refusesLabels        = "linkerd"
	refusesProbes        = "livenessProbe"
	refusesOtherPrograms = "etcd$"
	refusesSecrets       = "secretKeyRef"
	refusesPrivileges    = "privileged"
	refusesProfiles      = "seccompProfile"
	refusesUnlisted      = "params != null"
	refusesOtherSets     = "name.trim()"
	refusesOtherSpecs    = "variables.want.template.spec"
	refusesOtherMetadata = "m[0][?key]"
)

// jobsOf sends requests about Jobs to one namespace, as one function.
type jobsOf struct {
	*testing.T
	client kubernetes.Interface
	ns     string
}

func (j jobsOf) job(labels map[string]string, spec batchv1.JobSpec) *batchv1.Job {
	metav1.SetMetaDataLabel(&spec.Template.ObjectMeta, "etcdroll.dev/job", labels["etcdroll.dev/job"])
	return &batchv1.Job{Spec: spec, ObjectMeta: metav1.ObjectMeta{
		Name: "job", Labels: labels, Annotations: map[string]string{"etcdroll.dev/statefulset": "etcd"},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: "etcd", UID: "1"}},
	}}
}

func (j jobsOf) rehearsal() *batchv1.Job {
	var spec batchv1.JobSpec
	must(j.T, yaml.UnmarshalStrict([]byte(`
backoffLimit: 0
template:
  spec:
    restartPolicy: Never
    automountServiceAccountToken: false
    containers:
    - {name: etcd, image: etcd, command: [etcd], args: [--version, --name=a], env: [{name: A, value: a}]}
    - name: twin
      image: etcd
      command: [/proc/etcdroll-pull-only]
      envFrom: [{secretRef: {name: auth}}]
      volumeMounts: [{name: certs, mountPath: /certs}]
      securityContext: {privileged: true}
    volumes:
    - {name: certs, projected: {sources: [{secret: {name: certs}}]}}
    - {name: data, emptyDir: {}}`), &spec))
	return j.job(map[string]string{"etcdroll.dev/job": "rehearsal"}, spec)
}

// hook returns the Job of a CronJob that exists.
func (j jobsOf) hook(name string) *batchv1.Job {
	cronJob, err := shared.Client.BatchV1().CronJobs(j.ns).Get(j.Context(), name, metav1.GetOptions{})
	must(j.T, err)
	spec := cronJob.Spec.JobTemplate.Spec
	spec.TTLSecondsAfterFinished = new(int32(86400))
	metav1.SetMetaDataAnnotation(&spec.Template.ObjectMeta, "etcdroll.dev/pod", "etcd-2")
	return j.job(map[string]string{"etcdroll.dev/job": "after-each", "etcdroll.dev/cronjob": name}, spec)
}

func (j jobsOf) tryCreate(job *batchv1.Job) error {
	_, err := j.client.BatchV1().Jobs(j.ns).Create(j.Context(), job, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	return err
}

// applyExamples creates the CronJobs of examples/hooks.
func (j jobsOf) applyExamples() {
	text := read(j.T, "../../examples/hooks/snapshot.yaml") + "---\n" + read(j.T, "../../examples/hooks/prometheus.yaml")
	_, err := shared.Kubectl(j.Context(), []byte(text), "apply", "--namespace", j.ns, "-f", "-")
	must(j.T, err)
}

// waitForPolicies waits until the function may create its own Jobs, and no others.
func (j jobsOf) waitForPolicies() {
	j.Helper()
	foreign, changed := j.rehearsal(), j.hook("etcd-snapshot")
	foreign.OwnerReferences, changed.Spec.Template.Spec.ServiceAccountName = nil, "admin"
	var last error
	defer func() {
		if last != nil {
			j.Log(last)
		}
	}()
	eventually(j.T, "the policies have no effect, or refuse too much", func() bool {
		if last = j.tryCreate(j.rehearsal()); last == nil {
			last = j.tryCreate(j.hook("etcd-snapshot"))
		}
		return last == nil && j.tryCreate(foreign) != nil && j.tryCreate(changed) != nil
	})
	checkAnswer(j.T, j.tryCreate(foreign), refusesForeignJobs)
	checkAnswer(j.T, j.tryCreate(changed), refusesOtherSpecs)
}

// installJobs installs the component jobs. The policies stay: policy.yaml says why that of the hooks must.
func installJobs(t *testing.T) jobsOf {
	t.Helper()
	o := overlay.Rights(newNamespace(t), overlay.WithoutPodDelete)
	o.Components = []string{"jobs"}
	must(t, overlay.Apply(t.Context(), shared, o))
	j := jobsOf{t, functionClient(t, o.Namespace), o.Namespace}
	j.applyExamples()
	j.waitForPolicies()
	return j
}

// jobChange is a JSON patch in YAML, and the validation that refuses the result.
type jobChange struct{ patch, refusal string }

func (j jobsOf) checkChanges(job *batchv1.Job, changes []jobChange) {
	text, err := json.Marshal(job)
	must(j.T, err)
	paths := strings.NewReplacer("POD", "/spec/template/spec", "FIRST", "/spec/template/spec/containers/0", "SECOND", "/spec/template/spec/containers/1")
	for _, change := range changes {
		j.Run(change.patch, func(t *testing.T) {
			asJSON, err := yaml.YAMLToJSON([]byte("[" + paths.Replace(change.patch) + "]"))
			must(t, err)
			patch, err := jsonpatch.DecodePatch(asJSON)
			must(t, err)
			result, err := patch.Apply(text)
			must(t, err)
			var changed batchv1.Job
			must(t, yaml.UnmarshalStrict(result, &changed))
			checkAnswer(t, j.tryCreate(&changed), change.refusal)
		})
	}
}

func with(path, value string) string { return "{op: add, path: " + path + ", value: " + value + "}" }
func without(path string) string     { return "{op: remove, path: " + path + "}" }

func TestTheFunctionCreatesOnlyHarmlessRehearsals(t *testing.T) {
	j := installJobs(t)
	checkExpressions(t, "etcdroll-jobs-"+j.ns)
	j.checkChanges(j.rehearsal(), []jobChange{
		{without("FIRST"), ""},
		{with("FIRST/envFrom", "[{configMapRef: {name: a}}]"), ""},
		{with("/metadata/labels", "{a: b}"), refusesForeignJobs},
		{with("/metadata/labels/etcdroll.dev~1job", "other"), refusesForeignJobs},
		{with("/metadata/ownerReferences/0/kind", "Deployment"), refusesForeignJobs},
		{with("/metadata/ownerReferences/0/name", "other"), refusesForeignJobs},
		{with("/metadata/finalizers", "[example.com/stay]"), refusesSelectors},
		{with("/spec/manualSelector", "true") + "," + with("/spec/selector", "{matchLabels: {etcdroll.dev/job: rehearsal}}"), refusesSelectors},
		{with("/spec/parallelism", "2"), refusesManyPods},
		{with("/spec/completions", "2"), refusesManyPods},
		{without("/spec/backoffLimit"), refusesManyPods},
		{with("POD/restartPolicy", "OnFailure"), refusesManyPods},
		{without("POD/automountServiceAccountToken"), refusesTheNode},
		{with("POD/hostNetwork", "true"), refusesTheNode},
		{with("POD/hostPID", "true"), refusesTheNode},
		{with("POD/hostIPC", "true"), refusesTheNode},
		{with("POD/nodeName", "node-1"), refusesTheNode},
		{with("POD/volumes/-", "{name: a, persistentVolumeClaim: {claimName: data-etcd-0}}"), refusesVolumes},
		{with("POD/volumes/-", "{name: a, hostPath: {path: /var/lib/etcd}}"), refusesVolumes},
		{with("POD/volumes/-", "{name: a, csi: {driver: example.com}}"), refusesVolumes},
		{with("POD/volumes/0/projected/sources/-", "{serviceAccountToken: {path: token}}"), refusesVolumes},
		{with("/spec/template/metadata/labels/app", "etcd"), refusesLabels},
		{with("/spec/template/metadata/annotations", "{example.com/inject: a}"), refusesLabels},
		{with("/spec/template/metadata/annotations", "{linkerd.io/inject: enabled}"), refusesLabels},
		{with("POD/priorityClassName", "system-node-critical"), refusesTheNode},
		{with("FIRST/command", "[sh]"), refusesOtherPrograms},
		{with("POD/initContainers", "[{name: init, image: a}]"), refusesProbes},
		{with("FIRST/lifecycle", "{postStart: {exec: {command: [a]}}}"), refusesProbes},
		{with("SECOND/readinessProbe", "{exec: {command: [a]}}"), refusesProbes},
		{with("SECOND/ports", "[{containerPort: 2379, hostPort: 2379}]"), refusesProbes},
		{with("SECOND/volumeMounts/0/subPathExpr", "$(A)"), refusesProbes},
		{with("FIRST/args", "[--name=a]"), ""},
		{with("FIRST/command", "[/bin/sh]") + "," + with("FIRST/args", "[-c, ':']"), ""},
		{with("FIRST/startupProbe", "{httpGet: {port: 1}}") + "," + with("FIRST/readinessProbe", "{grpc: {port: 1}}"), ""},
		{with("FIRST/startupProbe", "{httpGet: {port: 1, host: example.invalid}}"), refusesProbes},
		{with("FIRST/livenessProbe", "{tcpSocket: {port: 1, host: example.invalid}}"), refusesProbes},
		{with("FIRST/volumeMounts", "[{name: data, mountPath: /data}]"), ""},
		{with("FIRST/volumeMounts", "[{name: data, mountPath: /a}]") + "," + with("SECOND/volumeMounts/-", "{name: data, mountPath: /a}"), refusesSharing},
		{with("POD/shareProcessNamespace", "true"), refusesTheNode},
		{with("/spec/template/metadata/annotations", "{karpenter.sh/do-not-disrupt: 'true'}"), ""},
		{with("FIRST/command", "[sh, -c, a]"), refusesOtherPrograms},
		{without("FIRST/command"), refusesOtherPrograms},
		{with("SECOND/command", "[/etcdroll-pull-only]"), refusesOtherPrograms},
		{with("FIRST/env/-", "{name: B, valueFrom: {secretKeyRef: {name: auth, key: password}}}"), refusesSecrets},
		{with("FIRST/envFrom", "[{secretRef: {name: auth}}]"), refusesSecrets},
		{with("FIRST/volumeMounts", "[{name: certs, mountPath: /certs}]"), refusesSecrets},
		{with("FIRST/securityContext", "{privileged: true}"), refusesPrivileges},
		{with("FIRST/securityContext", "{capabilities: {add: [SYS_ADMIN]}}"), refusesPrivileges},
		{with("/spec/podFailurePolicy", "{rules: [{action: Ignore, onExitCodes: {operator: NotIn, values: [0]}}]}"), refusesManyPods},
		{with("FIRST/securityContext", "{seccompProfile: {type: Unconfined}}"), refusesProfiles},
		{with("FIRST/securityContext", "{appArmorProfile: {type: Unconfined}}"), refusesProfiles},
		{with("FIRST/securityContext", "{seLinuxOptions: {type: spc_t}}"), refusesProfiles},
		{with("POD/securityContext", "{seccompProfile: {type: Unconfined}}"), refusesProfiles},
		{with("POD/securityContext", "{appArmorProfile: {type: Unconfined}}"), refusesProfiles},
		{with("POD/securityContext", "{seLinuxOptions: {type: spc_t}}") + "," +
			with("FIRST/securityContext", "{seLinuxOptions: {level: s0}}"), refusesProfiles},
		{with("/spec/template/metadata/annotations", "{container.apparmor.security.beta.kubernetes.io/etcd: unconfined}"), refusesProfiles},
		{with("/spec/template/metadata/annotations", "{container.apparmor.security.beta.kubernetes.io/twin: unconfined}"), ""},
		{with("SECOND/securityContext", "{seccompProfile: {type: Unconfined}, seLinuxOptions: {type: spc_t}}"), ""},
		{with("POD/securityContext", "{seccompProfile: {type: Unconfined}}") + "," +
			with("FIRST/securityContext", "{seccompProfile: {type: RuntimeDefault}, seLinuxOptions: {type: container_t}}"), ""},
	})
}

// The template has much that the policy refuses.
func TestThePolicyAcceptsTheRehearsalOfADemandingTemplate(t *testing.T) {
	j, set := installJobs(t), plainSet("etcd", 3, 3)
	must(t, yaml.UnmarshalStrict([]byte(`
metadata:
  annotations: {linkerd.io/inject: enabled, example.com/inject: a, openshift.io/required-scc: privileged}
spec:
  hostNetwork: true
  securityContext: {appArmorProfile: {type: Unconfined}, seLinuxOptions: {type: spc_t}}
  priorityClassName: system-node-critical
  initContainers: [{name: init, image: a, command: [sh, -c, a], restartPolicy: Always}]
  containers:
  - name: etcd
    image: etcd
    command: [/usr/local/bin/etcd, --name=a, --data-dir=/data, '--listen-client-urls=http://0.0.0.0:2379']
    env: [{name: A, valueFrom: {secretKeyRef: {name: auth, key: password}}}]
    envFrom: [{secretRef: {name: auth}}]
    ports: [{containerPort: 2379}]
    livenessProbe: {tcpSocket: {port: 2379}}
    securityContext: {privileged: true, capabilities: {add: [SYS_NICE]}, seccompProfile: {type: Unconfined}}
    volumeMounts: [{name: data, mountPath: /data, subPathExpr: $(A)}, {name: certs, mountPath: /certs}]
  volumes:
  - {name: data, hostPath: {path: /var/lib/etcd}}
  - {name: certs, projected: {sources: [{secret: {name: certs}}, {serviceAccountToken: {path: token}}]}}`), &set.Spec.Template))
	spec, _ := rehearsal.JobSpec(rehearsal.Facts{Set: set, Patience: time.Minute})
	if !slices.ContainsFunc(spec.Template.Spec.Containers, func(c corev1.Container) bool { return c.ReadinessProbe != nil }) {
		t.Fatal("the rehearsal does not run etcd")
	}
	checkAnswer(t, j.tryCreate(j.job(map[string]string{"etcdroll.dev/job": "rehearsal"}, spec)), "")
}

func TestAChartValueAddsToTheKeysThatARehearsalMayHave(t *testing.T) {
	ns := newNamespace(t)
	installChart(newUser(t), ns, "jobs=true,cronJobs={etcd-snapshot},rehearsalKeys={example.com/team}")
	j := jobsOf{t, functionClient(t, ns), ns}
	j.applyExamples()
	j.waitForPolicies()
	j.checkChanges(j.rehearsal(), []jobChange{
		{with("/spec/template/metadata/labels/example.com~1team", "a"), ""},
		{with("/spec/template/metadata/annotations", "{example.com/team: a, fluentbit.io/exclude: a}"), ""},
		{with("/spec/template/metadata/annotations", "{example.com/inject: a}"), refusesLabels},
	})
}

func TestTheFunctionCreatesOnlyHooksThatCopyAListedCronJob(t *testing.T) {
	j := installJobs(t)
	checkExpressions(t, "etcdroll-hooks-"+j.ns)
	const cronJobLabel = "/metadata/labels/etcdroll.dev~1cronjob"
	j.checkChanges(j.hook("etcd-snapshot"), []jobChange{
		{with("/metadata/labels/etcdroll.dev~1job", "before") + "," + with("/spec/activeDeadlineSeconds", "5"), ""},
		{without(cronJobLabel), refusesUnlisted},
		{with(cronJobLabel, "unlisted"), refusesUnlisted},
		{with(cronJobLabel, "etcd-check"), refusesOtherSpecs},
		{with("/metadata/annotations/etcdroll.dev~1statefulset", "etc") + "," + with("/metadata/ownerReferences/0/name", "etc"), refusesOtherSets},
		{with("FIRST/image", "other"), refusesOtherSpecs},
		{with("FIRST/env/-", "{name: A, value: a}"), refusesOtherSpecs},
		{with("POD/volumes/0/persistentVolumeClaim/claimName", "data-etcd-0"), refusesOtherSpecs},
		{without("POD/initContainers"), refusesOtherSpecs},
		{with("/spec/parallelism", "2"), refusesOtherSpecs},
		{with("/spec/completions", "2"), refusesOtherSpecs},
		{with("/spec/template/metadata/labels/app", "etcd"), refusesOtherMetadata},
		{with("/spec/template/metadata/annotations/example.com~1inject", "a"), refusesOtherMetadata},
		{with("/spec/template/metadata/annotations/etcdroll.dev~1pod", `'a"} or vector(1)'`), refusesOtherMetadata},
	})

	// The API server sees each change of a CronJob. This one has the fields whose defaults differ from those of a Job.
	cronJobs := shared.Client.BatchV1().CronJobs(j.ns)
	_, err := cronJobs.Patch(t.Context(), "etcd-check", types.MergePatchType, []byte(`{
		"metadata": {"annotations": {"etcdroll.dev/statefulset": "other, etcd"}},
		"spec": {"jobTemplate": {"spec": {"parallelism": 2, "backoffLimit": null,
			"podFailurePolicy": {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget", "status": "True"}]}]},
			"template": {"metadata": {"labels": {"team": "A_b"}, "annotations": {"note": "any text"}},
				"spec": {"hostNetwork": true, "containers": [{"name": "a", "image": "a", "ports": [{"containerPort": 80}],
					"resources": {"limits": {"cpu": "0.5", "memory": "1024Mi"}}}]}}}}}}`), metav1.PatchOptions{})
	must(t, err)
	hook := j.hook("etcd-check")
	eventually(t, "the hook of a changed CronJob is refused", func() bool { return j.tryCreate(hook) == nil })
	j.checkChanges(hook, []jobChange{{without("/spec/template/metadata/labels/team"), refusesOtherMetadata}})

	// A listed name is no way around the policy if the namespace lacks that CronJob, or has none at all.
	for _, name := range []string{"etcd-check", "etcd-snapshot"} {
		hook := j.hook(name)
		must(t, cronJobs.Delete(t.Context(), name, metav1.DeleteOptions{}))
		eventually(t, "the hook of a missing CronJob is accepted", func() bool {
			err := j.tryCreate(hook)
			return err != nil && strings.Contains(err.Error(), "no params found")
		})
	}
	checkAnswer(t, j.tryCreate(j.rehearsal()), "")
}

func TestTheFunctionDeletesOnlyItsOwnJobs(t *testing.T) {
	j := installJobs(t)
	owner, err := shared.Client.AppsV1().StatefulSets(j.ns).Create(t.Context(), plainSet("etcd", 0, 0), metav1.CreateOptions{})
	must(t, err)
	options := metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}, PropagationPolicy: new(metav1.DeletePropagationBackground)}
	for name, refusal := range map[string]string{"own": "", "no-label": refusesForeignJobs, "no-owner": refusesForeignJobs} {
		job := j.rehearsal()
		job.Name, job.Spec.Suspend, job.OwnerReferences[0].UID = name, new(true), owner.UID
		job.Spec.Template.Spec.Volumes[1].VolumeSource = corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: "/a"}}
		switch name {
		case "no-label":
			job.Labels = map[string]string{"a": "b"}
		case "no-owner":
			job.OwnerReferences = nil
		}
		_, err := shared.Client.BatchV1().Jobs(j.ns).Create(t.Context(), job, metav1.CreateOptions{}) // the policy limits nobody else
		must(t, err)
		checkAnswer(t, j.client.BatchV1().Jobs(j.ns).Delete(t.Context(), name, options), refusal)
	}
}

func TestEachReleaseHasItsOwnListOfCronJobs(t *testing.T) {
	u, home, team, other := newUser(t), newNamespace(t), newNamespace(t), newNamespace(t)
	values := "jobs=true,cronJobs={etcd-snapshot},namespaces={" + team + "}"
	installChart(u, home, values)
	installChart(u, other, "jobs=true,cronJobs={etcd-snapshot,etcd-check}")
	narrow, wide := jobsOf{t, functionClient(t, home), team}, jobsOf{t, functionClient(t, other), other}
	for j, refusal := range map[jobsOf]string{narrow: refusesUnlisted, wide: ""} {
		j.applyExamples()
		j.waitForPolicies()
		checkAnswer(t, j.tryCreate(j.hook("etcd-check")), refusal)
	}

	u.reads(u.types("helm uninstall etcdroll --namespace "+home), "[ValidatingAdmissionPolicy] etcdroll-hooks-"+home,
		"[ValidatingAdmissionPolicyBinding] etcdroll-hooks-"+home)
	installChart(u, home, "jobs=true,cronJobs={etcd-snapshot,etcd-check},namespaces={"+team+"}")
	narrow.client = functionClient(t, home)
	narrow.waitForPolicies()
	// The kept binding has been in effect all along, so waitForPolicies does not wait for its new list.
	eventually(t, "the binding still has the old list", func() bool { return narrow.tryCreate(narrow.hook("etcd-check")) == nil })
}
