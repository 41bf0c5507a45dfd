package script

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestTheCacheAnswersAsASimulationWould(t *testing.T) {
	line := []string{"sh", "-c", `. /lib; [ -d /data ] && rm -r /data; [ -n "$(ls)" ] || join; [ -f /keep ] || exit 1; etcd $(hostname -f) $SIZE`}
	var cache Cache
	for name, change := range map[string]func(*Host){
		"nothing":    func(*Host) {},
		"name":       func(h *Host) { h.Name = "etcd-2" },
		"domain":     func(h *Host) { h.Domain = "other" },
		"directory":  func(h *Host) { h.Dir = "/other" },
		"variable":   func(h *Host) { h.Env["SIZE"] = "5" },
		"file":       func(h *Host) { h.File = func(name string) (string, bool) { return "leave", name == "/lib" } },
		"restart":    func(h *Host) { h.HasData = func(string) bool { return false } },
		"data":       func(h *Host) { h.HasData = func(path string) bool { return path == "/data" } },
		"own volume": func(h *Host) { h.OutlivesPod = func(string) bool { return true } },
	} {
		h := host()
		change(&h)
		first, second := cache.Read(h, line, Limits()), cache.Read(h, line, Limits())
		if diff := cmp.Diff(readUncached(h, line), first); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
		if &first.Calls[0] != &second.Calls[0] {
			t.Errorf("%s: the script is simulated twice", name)
		}
	}
}

func TestTheCacheHasALimit(t *testing.T) {
	var cache Cache
	for lines := range 40 {
		cache.Read(host(), []string{"sh", "-c", numbered("a b c d e f g h", 1000+lines)}, Limits())
	}
	if cache.bytes > maxCacheBytes || len(cache.entries) == 40 {
		t.Errorf("%d bytes in %d entries", cache.bytes, len(cache.entries))
	}
}
