package rehearsal

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// lateMistake ends etcd only after it has logged much.
const lateMistake = "--cipher-suites=TLS_NOPE"

const realConfig = `
name: etcd-1
listen-client-urls: https://0.0.0.0:2379
advertise-client-urls: https://etcd-1.invalid:2379
listen-peer-urls: https://0.0.0.0:2380
initial-cluster: etcd-0=https://etcd-0.invalid:2380,etcd-1=https://etcd-1.invalid:2380
initial-cluster-state: existing
quota-backend-bytes: 8589934592
client-transport-security: {cert-file: /tls/a, key-file: /tls/b}
peer-transport-security: {cert-file: /tls/a, key-file: /tls/b, client-cert-auth: true, trusted-ca-file: /tls/c}
`

// ETCDROLL_ETCD lists the programs, as in v3.5.35=/path/to/etcd,v3.6.16=/path/to/another/etcd.
func TestRealEtcdServesOnScratchDataOrSaysWhyNot(t *testing.T) {
	list, isSet := os.LookupEnv("ETCDROLL_ETCD")
	if !isSet {
		t.Skip("needs real etcd programs: run make test-etcd")
	}
	const (
		member = `command: [etcd, "--listen-peer-urls=http://0.0.0.0:2380", --initial-cluster-state=existing,
			"--initial-cluster=a=http://a.invalid:2380,b=http://b.invalid:2380"], `
		advertised = `"--advertise-client-urls=https://a.invalid:2379"`
		podIP      = `env: [{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}], `
		byHTTPS    = `{httpGet: {path: /health, port: 2379, scheme: HTTPS}}`
	)
	cases := map[string]struct{ container, words string }{
		"TLS on the pod's address": {member + podIP + `readinessProbe: ` + byHTTPS + `, livenessProbe: ` + byHTTPS + `, args: [
			"--listen-client-urls=https://$(IP):2379,https://127.0.0.1:2379", ` + advertised + `, --cert-file=/a, --key-file=/b]`, ""},
		"a port for HTTP": {member + `args: ["--listen-client-urls=http://0.0.0.0:2379",
			"--listen-client-http-urls=http://0.0.0.0:2382", ` + advertised + `]`, ""},
		"a list of hosts":  {member + `args: [--host-whitelist=etcd.invalid]`, ""},
		"hidden variables": {member + `envFrom: [{secretRef: {name: a}}], args: [--discovery-srv=a.invalid, --heartbeat-interval=500]`, ""},
		"a file":           {`command: [etcd, --config-file=/c/good], readinessProbe: ` + byHTTPS, ""},

		"a mistake in the file": {`command: [etcd, --config-file=/c/bad]`, "snapshot-count"},
		"a unit of Kubernetes":  {member + `env: [{name: GOMEMLIMIT, value: 400Mi}]`, "fatal error: malformed GOMEMLIMIT"},
		"a bad variable":        {member + `env: [{name: ETCD_MAX_WALS, value: hunter2}]`, `invalid value "$(ETCD_MAX_WALS)"`},
		"one bad element":       {member + `env: [{name: ETCD_CIPHER_SUITES, value: "TLS_AES_128_GCM_SHA256,hunter2"}]`, `"$(ETCD_CIPHER_SUITES)"`},
		"a log for people":      {member + `args: [--log-format=console, --auto-compaction-retention=1d]`, "unknown unit"},
		"the node's address": {member + `args: ["--listen-metrics-urls=http://$(NODE):2381"],
			env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}]`, "cannot assign requested address"},
		"a large pod":           {member + `args: [` + lateMistake + `]`, "TLS_NOPE"},
		"a bad level":           {member + `args: [--log-level=loud]`, `unrecognized level: "loud"`},
		"a log without a place": {member + `args: [--log-outputs=/proc/none/etcd.log]`, "/proc/none/etcd.log: no such file"},
		"TLS without a key":     {member + `args: ["--listen-client-urls=https://0.0.0.0:2379", ` + advertised + `]`, "0.0.0.0:2379"},
		"two on one port":       {member + `args: ["--listen-metrics-urls=http://0.0.0.0:2380"]`, ":2380: bind: address already in use"},
	}
	for entry := range strings.SplitSeq(strings.Trim(list, ","), ",") {
		version, program, _ := strings.Cut(entry, "=")
		for name, c := range cases {
			if strings.HasPrefix(version, "v3.5") && strings.Contains(c.container, "--log-format") { // it came with 3.6
				continue
			}
			t.Run(version+" "+name, func(t *testing.T) {
				f := firstFactsOf(t, `{volumes: [{name: c, configMap: {name: c}}],
					containers: [{name: etcd, volumeMounts: [{name: c, mountPath: /c}], `+c.container+`}]}`)
				f.ConfigMaps = podspec.ConfigMaps{"c": {"good": realConfig, "bad": realConfig + "snapshot-count: many"}}
				f.Pod.Status.HostIP = "203.0.113.7" // reserved for documents, so no machine can bind it
				e := evidenceOf(t, jobOf(f), "")
				for i, container := range e.Job.Spec.Template.Spec.Containers {
					if !strings.HasPrefix(container.Name, "scratch-") {
						continue
					}
					if ended := runUntilReady(t, program, container, e.Job.Spec.Template.Annotations[annotationConfig]); ended != nil {
						e.Pods[0].Status.ContainerStatuses[i].State = corev1.ContainerState{Terminated: ended}
						break
					}
				}
				result := Judge(e)
				if served := result.Trial.Stage == StageServed; served != (c.words == "") || !strings.Contains(result.Words, c.words) {
					t.Errorf("%s: %s", result.State, result.Words)
				}
			})
		}
	}
}

// runUntilReady returns nil if the probes of the container pass. Its process then runs until the test ends.
func runUntilReady(t *testing.T, program string, c corev1.Container, file string) *corev1.ContainerStateTerminated {
	t.Helper()
	dir := t.TempDir()
	local := strings.NewReplacer(scratchFile, filepath.Join(dir, "file"), scratchDir, dir)
	if err := os.WriteFile(local.Replace(scratchFile), []byte(local.Replace(file)), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	var log bytes.Buffer
	etcd := exec.CommandContext(ctx, program, c.Args...)
	etcd.Stdout, etcd.Stderr, etcd.Env = &log, &log, []string{}
	for _, e := range c.Env {
		etcd.Env = append(etcd.Env, e.Name+"="+local.Replace(e.Value))
	}
	ended := make(chan struct{})
	go func() {
		_ = etcd.Run() // the log has the error
		close(ended)
	}()
	t.Cleanup(func() { stop(); <-ended })
	for {
		select {
		case <-ended:
			// The kubelet takes the end of the log, and in a pod with seven containers only the first part of that.
			const keptByKubelet, inLargePod = 2048, 12 * 1024 / 7
			end := log.String()[max(0, log.Len()-keptByKubelet):]
			if slices.Contains(c.Args, lateMistake) {
				end = end[:min(len(end), inLargePod)]
			}
			return &corev1.ContainerStateTerminated{ExitCode: 1, Message: end}
		case <-time.After(300 * time.Millisecond):
			if passes(ctx, c.StartupProbe) && passes(ctx, c.ReadinessProbe) {
				return nil
			}
		}
	}
}

func passes(ctx context.Context, probe *corev1.Probe) bool {
	if probe == nil {
		return true
	}
	scheme := map[bool]string{true: "https", false: "http"}[probe.HTTPGet.Scheme == corev1.URISchemeHTTPS]
	url := fmt.Sprintf("%s://127.0.0.1:%d%s", scheme, probe.HTTPGet.Port.IntVal, probe.HTTPGet.Path)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return false
	}
	for _, header := range probe.HTTPGet.HTTPHeaders {
		if header.Name == "Host" {
			request.Host = header.Value
		}
	}
	likeKubelet := &tls.Config{InsecureSkipVerify: true} // a probe verifies no certificate
	client := http.Client{Timeout: time.Second, Transport: &http.Transport{TLSClientConfig: likeKubelet, DisableKeepAlives: true}}
	response, err := client.Do(request)
	return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
}
