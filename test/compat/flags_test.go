package compat

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"reflect"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/events/otlp"
	"github.com/etcdroll/etcdroll/pkg/fn/serve"
	"github.com/etcdroll/etcdroll/pkg/trigger"
)

// parser returns the options of a program.
type parser func(args []string, env map[string]string) (any, error)

func TestTheTriggerKeepsItsFlags(t *testing.T) {
	checkFlags(t, "triggerFlags", func(args []string, env map[string]string) (any, error) {
		return trigger.ParseOptions(args, func(name string) string { return env[name] }, io.Discard)
	})
}

func TestTheFunctionKeepsItsFlags(t *testing.T) {
	outsideAPod := map[string]string{"ETCDROLL_NAMESPACES": "x", "ETCDROLL_SENDERS": "x/x", "ETCDROLL_RESUMERS": "x/x"}
	checkFlags(t, "functionFlags", func(args []string, env map[string]string) (any, error) {
		options, err := serve.Parse(args, func(name string) string { return cmp.Or(env[name], outsideAPod[name]) }, io.Discard)
		options.Getenv = nil // functions are never equal
		return options, err
	})
}

// checkFlags checks that each flag changes the options, and that its variables change them in the same way.
func checkFlags(t *testing.T, list string, parse parser) {
	t.Helper()
	defaults, err := parse(nil, nil)
	must(t, err)
	checkNames(t, list, "--log-level=debug ETCDROLL_INVENTED", func(words []string) error {
		byFlag, err := parse(words[:1], nil)
		if err != nil {
			return err
		}
		if reflect.DeepEqual(byFlag, defaults) {
			return fmt.Errorf("%s has no effect", words[0])
		}
		_, value, _ := strings.Cut(words[0], "=")
		for _, name := range words[1:] {
			byVariable, err := parse(nil, map[string]string{name: value})
			if err != nil {
				return err
			}
			if !reflect.DeepEqual(byVariable, byFlag) {
				return fmt.Errorf("%s gives %+v, but the flag gives %+v", name, byVariable, byFlag)
			}
		}
		return nil
	})
}

func TestVariablesWithoutAFlagAreStillRead(t *testing.T) {
	var read []string
	// With these values, otlp.New reads all its variables, and then fails before it makes an exporter.
	env := map[string]string{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": "http://127.0.0.1:1", "OTEL_EXPORTER_OTLP_PROTOCOL": "invented"}
	getenv := func(name string) string {
		read = append(read, name)
		return env[name]
	}
	_, err := trigger.ParseOptions(nil, getenv, io.Discard)
	must(t, err)
	_, err = serve.Parse([]string{"--namespaces=x", "--authentication=none"}, getenv, io.Discard)
	must(t, err)
	if _, err := otlp.New(t.Context(), getenv, "compat", "dev", slog.New(slog.DiscardHandler)); err == nil {
		t.Error("an invented protocol is accepted")
	}
	checkNames(t, "variables", "K_INVENTED", isAmong(read...))
}
