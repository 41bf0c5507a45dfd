// Package etcdflags knows which flags each version of etcd has, and which values it rejects. A test with the real
// programs writes flags.txt: UPDATE_GOLDEN=1 make test-etcd.
package etcdflags

import (
	_ "embed"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// text has a line for each flag, with its type in each version that the first line names; "-" if a version lacks it.
//
//go:embed flags.txt
var text string

// Table has the flags of one release of etcd. Earlier patch releases have no others.
type Table struct {
	Major, Minor, Patch int

	types map[string]string
}

var tables = sync.OnceValue(func() []Table { return parseTables(text) })

func parseTables(text string) (list []Table) {
	header, rows, _ := strings.Cut(text, "\n")
	for _, version := range strings.Fields(header)[1:] {
		t := Table{types: map[string]string{}}
		_, _ = fmt.Sscanf(version, "v%d.%d.%d", &t.Major, &t.Minor, &t.Patch) // a test reads each version
		list = append(list, t)
	}
	for row := range strings.Lines(rows) {
		words := strings.Fields(row)
		for i, kind := range words[1:] {
			if kind != "-" {
				list[i].types[words[0]] = kind
			}
		}
	}
	return list
}

// For returns the table of this minor version, or else the newest one. It is only a guess unless covers is true.
func For(major, minor, patch int) (t Table, covers bool) {
	for _, t = range tables() {
		if t.Major == major && t.Minor == minor {
			return t, patch <= t.Patch
		}
	}
	return t, false
}

// Has says that etcd knows the flag.
func (t Table) Has(flag string) bool { return t.types[flag] != "" }

// IsBool says that the flag takes a value only after an equals sign.
func (t Table) IsBool(flag string) bool { return t.types[flag] == "bool" }

// Wants says what etcd expects, if it cannot parse this value of the flag; otherwise "".
func (t Table) Wants(flag, value string) (expected string) {
	switch kind := t.types[flag]; {
	case kind == "bool" && fails(strconv.ParseBool(value)):
		return "true or false"
	case kind == "int" && fails(strconv.ParseInt(value, 0, 64)):
		return "a whole number"
	case kind == "uint" && fails(strconv.ParseUint(value, 0, 64)):
		return "a whole number of 0 or more"
	case kind == "duration" && fails(time.ParseDuration(value)):
		return "a duration such as 5s"
	case kind == "urls" && value != "" && value != "*" && slices.ContainsFunc(strings.Split(value, ","), isNoURL):
		return "URLs such as http://HOST:PORT"
	}
	return ""
}

func fails(_ any, err error) bool { return err != nil }

// WantsLater is Wants for the texts that etcd checks wherever they come from, also from a configuration file.
func (t Table) WantsLater(flag, value string) (expected string) {
	switch flag {
	case "log-level":
		if level := strings.ToLower(value); level != "warning" || t.Minor < 7 {
			return oneOf(level, "debug", "info", "warn", "error", "dpanic", "panic", "fatal")
		}
	case "heartbeat-interval", "election-timeout":
		if value == "0" {
			return "more than 0"
		}
	case "log-format":
		return oneOf(value, "json", "console")
	case "log-outputs":
		if outputs := strings.Split(value, ","); slices.Contains(outputs, "default") && slices.ContainsFunc(outputs, func(o string) bool { return o != "default" }) {
			return "default alone, or other outputs"
		}
	case "listen-client-urls", "listen-client-http-urls", "listen-peer-urls", "listen-metrics-urls":
		if slices.ContainsFunc(strings.Split(value, ","), cannotBeBound) {
			return "URLs with an IP address or localhost"
		}
	case "initial-cluster-state":
		return oneOf(value, "new", "existing")
	case "auto-compaction-mode":
		return oneOf(value, "periodic", "revision")
	case "tls-min-version", "tls-max-version":
		return oneOf(value, "TLS1.2", "TLS1.3")
	case "auto-compaction-retention":
		if fails(strconv.Atoi(value)) && fails(time.ParseDuration(value)) {
			return "a number, or a duration such as 1h"
		}
	}
	return ""
}

// isNoURL follows etcd's package types, on which the trigger should not depend.
func isNoURL(text string) bool {
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" {
		return err != nil || u.Scheme != "unix" && u.Scheme != "unixs"
	}
	_, _, err = net.SplitHostPort(u.Host)
	return err != nil || u.Path != ""
}

func cannotBeBound(text string) bool {
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" {
		return false
	}
	host, _, err := net.SplitHostPort(u.Host)
	return err == nil && host != "localhost" && net.ParseIP(host) == nil
}

func oneOf(value string, choices ...string) string {
	if slices.Contains(choices, value) {
		return ""
	}
	return "one of " + strings.Join(choices, ", ")
}
