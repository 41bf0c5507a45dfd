package trigger

import (
	"bytes"
	"errors"
	"flag"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"
)

// parseOptions calls ParseOptions with these environment variables.
func parseOptions(env map[string]string, args ...string) (Options, error) {
	return ParseOptions(args, func(name string) string { return env[name] }, io.Discard)
}

func TestFlagsOverrideTheEnvironmentAndTheDefaults(t *testing.T) {
	options, err := parseOptions(map[string]string{
		"K_SINK": "http://from-env", "KUBECONFIG": "/env", "ETCDROLL_MAX_ROLLING": "3", "ETCDROLL_NAMESPACES": "a, b,a",
		"POD_NAMESPACE": "infra", "ETCDROLL_LOG_LEVEL": "debug", "K_CE_OVERRIDES": `{"extensions":{"a":"b"}}`,
	}, "--sink", "https://from-flag", "--max-rolling=2")
	if err != nil {
		t.Fatal(err)
	}
	if options.Sink.URL != "https://from-flag" || options.Limits.MaxRolling != 2 {
		t.Errorf("the flags do not override the environment: %+v", options)
	}
	if options.Kubeconfig != "/env" || !slices.Equal(options.Scope.Namespaces, []string{"a", "b"}) || options.leaseNamespace() != "infra" ||
		options.LogLevel != slog.LevelDebug || options.Sink.Overrides == "" {
		t.Errorf("the environment is ignored: %+v", options)
	}
	if options.Listen != ":8080" || !options.LeaderElect || options.Workers != 8 || options.SyncTimeout != 30*time.Second {
		t.Errorf("wrong defaults: %+v", options)
	}
}

// The manifests set ETCDROLL_SINK, and a SinkBinding sets K_SINK.
func TestSinkBindingOverridesTheSinkOfTheManifest(t *testing.T) {
	for name, c := range map[string]struct {
		env  map[string]string
		args []string
		want string
	}{
		"manifest":    {map[string]string{"ETCDROLL_SINK": "http://usual"}, nil, "http://usual"},
		"SinkBinding": {map[string]string{"ETCDROLL_SINK": "http://usual", "K_SINK": "http://bound"}, nil, "http://bound"},
		"flag":        {map[string]string{"ETCDROLL_SINK": "http://usual", "K_SINK": "http://bound"}, []string{"--sink=http://flag"}, "http://flag"},
	} {
		if options, err := parseOptions(c.env, c.args...); err != nil || options.Sink.URL != c.want {
			t.Errorf("%s: sink %q, want %q; error %v", name, options.Sink.URL, c.want, err)
		}
	}
}

func TestWrongOptionsGiveOneLineThatNamesThem(t *testing.T) {
	for name, c := range map[string]struct {
		env  map[string]string
		args []string
		want string
	}{
		"unknown flag":            {nil, []string{"--colour"}, "-colour"},
		"argument without a flag": {nil, []string{"start"}, `"start"`},
		"invalid number":          {nil, []string{"--workers", "many"}, "workers"},
		"no workers":              {nil, []string{"--workers", "0"}, "--workers"},
		"negative limit":          {nil, []string{"--max-rolling", "-1"}, "--max-rolling"},
		"no time to sync":         {nil, []string{"--sync-timeout", "0"}, "--sync-timeout"},
		"no time to send":         {nil, []string{"--try-timeout", "0s"}, "--try-timeout"},
		"invalid namespace":       {nil, []string{"--namespaces", "A"}, "--namespaces"},
		"invalid selector":        {nil, []string{"--pod-selector", "a in b"}, "--pod-selector"},
		"invalid log level":       {nil, []string{"--log-level", "loud"}, "log-level"},
		"invalid sink":            {nil, []string{"--sink", "broker"}, "--sink"},
		"invalid K_SINK":          {map[string]string{"K_SINK": "broker"}, nil, "K_SINK"},
		"invalid variable":        {map[string]string{"ETCDROLL_WORKERS": "x"}, nil, "ETCDROLL_WORKERS"},
		"invalid K_CE_OVERRIDES":  {map[string]string{"K_SINK": "http://x", "K_CE_OVERRIDES": "["}, nil, "K_CE_OVERRIDES"},
	} {
		_, err := parseOptions(c.env, c.args...)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: error %v, want one line with %q", name, err, c.want)
		}
	}
}

func TestHelpExplainsEveryFlagAndItsVariable(t *testing.T) {
	var out bytes.Buffer
	if _, err := ParseOptions([]string{"--help"}, func(string) string { return "" }, &out); !errors.Is(err, flag.ErrHelp) {
		t.Fatal(err)
	}
	for _, want := range []string{
		"--sink", "K_SINK", "ETCDROLL_SINK", "--kubeconfig", "KUBECONFIG", "--namespaces", "ETCDROLL_NAMESPACES", "--pod-selector", "--listen",
		"--workers", "--max-rolling", "--require-approval", "--sync-timeout", "--try-timeout", "--leader-elect",
		"--lease-namespace", "POD_NAMESPACE", "--lease-name", "--log-level", "KUBE_FEATURE_WatchListClient",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not explained", want)
		}
	}
}
