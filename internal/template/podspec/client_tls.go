package podspec

import (
	"slices"
	"strconv"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// LacksForTLS names the flag without which etcd cannot serve its https URL for clients. It is "" if none is missing, or
// if etcd may have settings that cannot be seen.
func (p Process) LacksForTLS() string {
	signsItself, _ := strconv.ParseBool(p.settings["auto-tls"].value)
	servesTLS := slices.ContainsFunc(ParseClientURLs(p.settings["listen-client-urls"].value), ClientURL.UsesTLS)
	if !servesTLS || signsItself || p.whySettingsIncomplete != "" {
		return ""
	}
	return lookup.First([]string{"cert-file", "key-file"}, func(flag string) bool { return p.settings[flag].value == "" })
}
