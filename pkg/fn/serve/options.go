// Package serve runs roll-fn as a process: flags, port, health probes and
// shutdown.
package serve

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/server"
	"github.com/etcdroll/etcdroll/internal/server/commandline"
	"github.com/etcdroll/etcdroll/pkg/fn"
)

// Options are the settings from the command line and the environment. The text of each flag
// explains its setting.
type Options struct {
	Listen     string
	Namespaces fn.Namespaces
	Senders    fn.AllowedSenders
	MaxWait    time.Duration
	ToSink     bool // post events to the sink instead of returning them in the response
	Kubeconfig string
	LogLevel   slog.Level
	Getenv     func(string) string // for settings that other packages read from the environment

	TokenReview bool // ask the API server about each token, instead of reading its keys
	Rehearse    bool // the default of the setting rehearse
}

const intro = `roll-fn takes one guarded step of an etcd rolling restart for each CloudEvent posted to it.

Usage: roll-fn [flags]

Each flag can be given as an environment variable instead; the flag wins.

`

// Parse reads the command line. It returns flag.ErrHelp after it has printed the
// help.
func Parse(args []string, getenv func(string) string, help io.Writer) (Options, error) {
	flags := commandline.NewFlags("roll-fn", intro)
	o := Options{Getenv: getenv}
	flags.StringVar(&o.Listen, "listen", ":"+cmp.Or(getenv("PORT"), "8080"), "address to serve events, /healthz and /readyz on; the port defaults to $PORT") // Knative Serving sets PORT
	namespaces := flags.String("namespaces", "", "comma-separated namespaces whose StatefulSets the function may change, or * for all; default: the namespace of the pod")
	authentication := flags.String("authentication", keys.AuthenticationServiceAccount, "serviceaccount: each event needs the token of a ServiceAccount named in --senders or --resumers; none: anybody who reaches the port may start rollouts")
	senders := flags.String("senders", "etcdroll-trigger", "comma-separated ServiceAccounts that may start, continue and resume rollouts: NAMESPACE/NAME, or NAME in the namespace of the pod")
	resumers := flags.String("resumers", "etcdroll-resumer", "ServiceAccounts, written like --senders, that may only resume halted rollouts")
	maxWait := flags.String("max-wait", "0s", "how long to poll inside a request while a step is under way; 0s if the trigger calls the function directly, 20s if a broker is between them")
	continueBy := flags.String("continue", "reply", "where the event for the next step goes: reply (the HTTP answer, if the sender prefers one) or sink (posted to $K_SINK)")
	flags.StringVar(&o.Kubeconfig, "kubeconfig", "", "kubeconfig file; default: the pod's service account")
	logLevel := flags.String("log-level", "info", "debug, info, warn or error")
	flags.BoolVar(&o.TokenReview, "token-review", false, "check tokens with a TokenReview, for an API server that publishes no keys; needs the permission to create tokenreviews")
	flags.BoolVar(&o.Rehearse, "rehearse", false, "the default of the setting rehearse; needs the permission to create Jobs")
	err := flags.Read(args, getenv, help)
	if err != nil {
		return Options{}, err
	}

	o.MaxWait, err = time.ParseDuration(*maxWait)
	if err != nil || o.MaxWait < 0 || o.MaxWait > 4*time.Minute {
		return o, fmt.Errorf("--max-wait %q: write a duration from 0s to 4m", *maxWait)
	}
	switch *continueBy {
	case "reply":
	case "sink":
		o.ToSink = true
	default:
		return o, fmt.Errorf("--continue %q: write reply or sink", *continueBy)
	}
	// At levels below debug, the Kubernetes client would log whole Secrets.
	err = o.LogLevel.UnmarshalText([]byte(*logLevel))
	if err != nil || o.LogLevel < slog.LevelDebug {
		return o, fmt.Errorf("--log-level %q: write debug, info, warn or error", *logLevel)
	}
	o.Namespaces, err = parseNamespaces(*namespaces)
	if err != nil {
		return o, err
	}
	o.Senders, err = parseSenders(*authentication, *senders, *resumers)
	return o, err
}

// parseSenders reads the flags --authentication, --senders and --resumers.
func parseSenders(authentication, senders, resumers string) (s fn.AllowedSenders, err error) {
	if authentication == keys.AuthenticationNone {
		return fn.AllowedSenders{Anyone: true}, nil
	}
	if authentication != keys.AuthenticationServiceAccount {
		return s, fmt.Errorf("--authentication %q: write serviceaccount or none", authentication)
	}
	s.MayRollOut, err = parseAccounts("senders", senders)
	if err != nil {
		return s, err
	}
	s.MayResume, err = parseAccounts("resumers", resumers)
	return s, err
}

// parseAccounts reads which ServiceAccounts may send all events (--senders), or may only resume halted rollouts
// (--resumers). An account without a namespace is in the namespace of the pod.
func parseAccounts(flag, list string) ([]string, error) {
	var users []string
	if list == "" && flag == "resumers" {
		return nil, nil // resumers are optional, senders are not
	}
	for name := range strings.SplitSeq(list, ",") {
		namespace, account, hasNamespace := strings.Cut(strings.TrimSpace(name), "/")
		if !hasNamespace {
			account = namespace // Cut returns the whole text as its first part
			if namespace = server.PodNamespace(); namespace == "" {
				return nil, fmt.Errorf("--%s %q: not running in a pod, so write NAMESPACE/NAME", flag, name)
			}
		}
		if len(validation.IsDNS1123Label(namespace)) > 0 || len(validation.IsDNS1123Subdomain(account)) > 0 {
			return nil, fmt.Errorf("--%s %q: write the names of ServiceAccounts, separated by commas", flag, name)
		}
		users = append(users, fn.UserName(namespace, account))
	}
	return users, nil
}

// parseNamespaces reads in which namespaces the function may change StatefulSets (--namespaces). An empty list
// means only the namespace of the pod.
func parseNamespaces(list string) (fn.Namespaces, error) {
	if strings.TrimSpace(list) == "" {
		if list = server.PodNamespace(); list == "" {
			return fn.Namespaces{}, errors.New("--namespaces is empty and this process does not run in a pod: name the namespaces, or * for all")
		}
	}
	n := fn.Namespaces{Named: map[string]bool{}}
	for _, name := range commandline.SplitList(list) {
		n.Named[name] = true
	}
	if len(n.Named) == 0 {
		return fn.Namespaces{}, fmt.Errorf("--namespaces %q contains no name: write names separated by commas, or * for all", list)
	}
	n.All = n.Named["*"]
	return n, nil
}
