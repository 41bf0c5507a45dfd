package podspec

import (
	"slices"
	"strconv"
)

// LacksForTLS names the flag without which etcd cannot serve its https URL for clients. It is "" if none is missing, or
// if etcd may have settings that cannot be seen.
func (p Process) LacksForTLS() string {
	signsItself, _ := strconv.ParseBool(p.settings["auto-tls"].value)
	servesTLS := slices.ContainsFunc(ParseClientURLs(p.settings["listen-client-urls"].value), ClientURL.UsesTLS)
	if !servesTLS || signsItself || p.whySettingsIncomplete != "" {
		return ""
	}
	for _, flag := range []string{"cert-file", "key-file"} {
		if p.settings[flag].value == "" {
			return flag
		}
	}
	return ""
}
