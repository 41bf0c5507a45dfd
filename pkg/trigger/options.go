package trigger

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/server"
	"github.com/etcdroll/etcdroll/internal/server/commandline"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// Options are all settings of the process.
type Options struct {
	Sink events.SinkConfig
	// Authentication says whether roll-fn checks who sends events. The trigger needs it only to warn the user if roll-fn does not.
	Authentication string
	Kubeconfig     string
	Scope          Scope
	Limits         Limits
	Listen         string
	// ListenEvictions is the address of the webhook for evictions; empty: there is none.
	ListenEvictions string
	Workers         int
	SyncTimeout     time.Duration
	LeaderElect     bool
	// LeaseNamespace and LeaseName say where the lease is.
	LeaseNamespace, LeaseName string
	LogLevel                  slog.Level
	// Version is the version of this process. Spans receives a span for each event sent; nil: no tracing.
	Version string
	Spans   events.Spans
}

// ParseOptions reads the flags. If a flag is missing, its environment variable counts. Every error is one line that names
// the flag or the variable. With --help, ParseOptions writes the help to stdout and returns flag.ErrHelp.
func ParseOptions(args []string, getenv func(string) string, stdout io.Writer) (Options, error) {
	o := Options{Sink: events.SinkFromEnv(getenv)}
	flags := commandline.NewFlags("trigger", helpHead)
	flags.Env["sink"] = []string{"K_SINK", "ETCDROLL_SINK"} // the manifests set the second, and a SinkBinding the first
	flags.Env["lease-namespace"] = []string{"POD_NAMESPACE"}
	o.addFlags(flags.FlagSet)
	if err := flags.Read(args, getenv, stdout); err != nil {
		return o, err
	}
	return o, o.validate()
}

// addFlags connects each option with its flag.
func (o *Options) addFlags(f *flag.FlagSet) {
	f.StringVar(&o.Sink.URL, "sink", "", "`URL` that events are posted to, http or https: the function, or a broker's ingress")
	f.DurationVar(&o.Sink.TryTimeout, "try-timeout", events.DefaultTryTimeout, "deadline of one POST to the sink")
	f.StringVar(&o.Authentication, "authentication", keys.AuthenticationServiceAccount, "the same `value` as in the function's flag --authentication: serviceaccount, or none if the function accepts events from anybody")
	f.StringVar(&o.Sink.TokenPath, "token-file", events.TokenPath, "`file` with the ServiceAccount token that is sent with each event; it may be renewed at any time")
	f.StringVar(&o.Kubeconfig, "kubeconfig", "", "`file` with the API server's address and credentials (default: the pod's own service account)")
	f.Func("namespaces", "comma-separated `list` of namespaces to watch (default: all)", func(s string) error {
		o.Scope.Namespaces = commandline.SplitList(s)
		return nil
	})
	f.StringVar(&o.Scope.PodSelector, "pod-selector", "", "label `selector` of the pods to watch, which saves memory if the namespaces have many other pods (default: all pods)")
	f.StringVar(&o.Listen, "listen", ":8080", "`address` of /healthz, /readyz and /metrics")
	f.StringVar(&o.ListenEvictions, "listen-evictions", "", "`address` of the webhook that reviews evictions, https; it needs the objects in config/components/evictions (default: no webhook)")
	f.IntVar(&o.Workers, "workers", 8, "how many events are sent at the same time")
	f.IntVar(&o.Limits.MaxRolling, "max-rolling", 0, "how many rollouts may run at the same time, 0 for any number; they start in the order of the annotations "+keys.AnnotationWave+" and "+keys.AnnotationPriority+", then of their waiting time")
	f.BoolVar(&o.Limits.RequireApproval, "require-approval", false, "start a rollout only when the annotation "+keys.AnnotationApproved+" of the StatefulSet contains its status.updateRevision")
	f.DurationVar(&o.SyncTimeout, "sync-timeout", 30*time.Second, "exit if the caches of a namespace are not filled by then; if a proxy in front of the API server delays watches, try KUBE_FEATURE_WatchListClient=false")
	f.BoolVar(&o.LeaderElect, "leader-elect", true, "send events only while holding a Lease, so that several replicas can run")
	f.StringVar(&o.LeaseNamespace, "lease-namespace", "", "`namespace` of the Lease (default: the pod's own)")
	f.StringVar(&o.LeaseName, "lease-name", "etcdroll-trigger", "`name` of the Lease; the webhook has a second one, whose name ends with -evictions")
	f.TextVar(&o.LogLevel, "log-level", slog.LevelInfo, "lowest `level` that is logged: debug, info, warn or error")
}

// validate returns an error that names the first invalid option.
func (o *Options) validate() error {
	switch {
	case o.Authentication != keys.AuthenticationServiceAccount && o.Authentication != keys.AuthenticationNone:
		return fmt.Errorf("--authentication must be serviceaccount or none, not %q", o.Authentication)
	case o.LogLevel < slog.LevelDebug: // the Kubernetes client would log whole objects
		return errors.New("--log-level must be debug, info, warn or error")
	case o.Workers < 1:
		return fmt.Errorf("--workers must be at least 1, not %d", o.Workers)
	case o.Limits.MaxRolling < 0:
		return fmt.Errorf("--max-rolling must be at least 0, not %d", o.Limits.MaxRolling)
	case o.SyncTimeout <= 0:
		return fmt.Errorf("--sync-timeout must be positive, not %s", o.SyncTimeout)
	case o.Sink.TryTimeout <= 0:
		return fmt.Errorf("--try-timeout must be positive, not %s", o.Sink.TryTimeout)
	}
	for _, namespace := range o.Scope.Namespaces {
		anyName := "x"
		if err := (events.Target{Namespace: namespace, Name: anyName}).Validate(); err != nil {
			return fmt.Errorf("--namespaces: %w", err)
		}
	}
	if _, err := labels.Parse(o.Scope.PodSelector); err != nil {
		return fmt.Errorf("--pod-selector: %w", err)
	}
	_, err := events.NewSender(o.Sink)
	if errors.Is(err, events.ErrNoSink) { // Run waits for a sink instead of failing
		return nil
	}
	return err
}

const helpHead = `trigger watches the StatefulSets labelled etcdroll.dev/managed=true and their pods, and posts one CloudEvent
for each StatefulSet that needs a step.

Each flag has an environment variable, which counts if the flag is missing. If K_SINK is missing too, ETCDROLL_SINK
counts. The trigger also uses the variables K_CE_OVERRIDES and K_CA_CERTS of a SinkBinding, and the token in
/oidc/token.

`

// leaseNamespace returns the namespace of the lease: from the flag, or the pod's own, or "default".
func (o Options) leaseNamespace() string {
	return cmp.Or(o.LeaseNamespace, server.PodNamespace(), "default")
}
