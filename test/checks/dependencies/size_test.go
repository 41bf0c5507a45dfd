package dependencies

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The function must be small because Knative loads it for each cold start.
func TestCommandsStaySmall(t *testing.T) {
	for command, limit := range map[string]int64{"roll-fn": 30 << 20, "trigger": 45 << 20, "kubectl-etcdroll": 45 << 20} {
		out := filepath.Join(t.TempDir(), command)
		build := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-tags", "grpcnotrace", "-ldflags", "-s -w", "-o", out, "./cmd/"+command)
		build.Dir = root
		build.Env = append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0")
		if text, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, text)
		}
		file, err := os.Stat(out)
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("%s is %.1f MiB", command, float64(file.Size())/(1<<20))
		if file.Size() > limit {
			t.Errorf("%s is %d MiB, more than %d. To see why, build it without -s and run: go tool nm -size -sort size", command, file.Size()>>20, limit>>20)
		}
	}
}
