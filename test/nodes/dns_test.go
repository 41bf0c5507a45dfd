package main

import (
	"encoding/binary"
	"strings"
	"syscall"
	"testing"
)

func TestADNSCacheOutsideOfTheRangeIsRefused(t *testing.T) {
	t.Setenv(homeEnv, t.TempDir())
	for _, seconds := range []string{"0", "-5", "3601"} {
		if err := up(t.Context(), []string{"--dns-cache", seconds}); err == nil || !strings.Contains(err.Error(), "from 1 to 3600") {
			t.Errorf("--dns-cache %s: %v", seconds, err)
		}
	}
}

func TestTheDNSServerAnswersWithTheChosenTTL(t *testing.T) {
	n := newTestCluster(t)
	up := n.up("--nodes=1", "--dns-cache=17")
	t.Cleanup(func() { _ = up.Process.Signal(syscall.SIGINT); _ = up.Wait() })

	// Go's resolver hides the TTL. So this is the raw query for the IPv4 address of the API server's Service.
	const query = "\x00\x01\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00" + "\x0akubernetes\x07default\x03svc\x07cluster\x05local\x00" + "\x00\x01\x00\x01"
	var answer []byte
	n.waitUntil("the DNS server answers with the address", func() bool {
		ask := n.command("in", "bash", "-c", "exec 3<>/dev/udp/"+gateway+"/53 && cat >&3 && timeout 2 dd bs=512 count=1 <&3")
		ask.Stdin = strings.NewReader(query)
		answer, _ = ask.Output()
		return strings.HasSuffix(string(answer), "\x00\x04\x0a\x60\x00\x01") // 4 bytes: 10.96.0.1
	})
	if ttl := binary.BigEndian.Uint32(answer[len(answer)-10:]); ttl != 17 {
		t.Errorf("the TTL is %d s, want 17", ttl)
	}
	if out, err := n.command("in", "printenv", "ETCDROLL_DNS_CACHE").Output(); err != nil || string(out) != "17\n" {
		t.Errorf("ETCDROLL_DNS_CACHE is %q (%v), want 17", out, err)
	}
}
