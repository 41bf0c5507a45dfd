package scripts

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestASilentCommandGetsOneHeartbeatAndKeepsItsResult(t *testing.T) {
	c := exec.CommandContext(t.Context(), "../../heartbeat.sh", "../../heartbeat.sh", "sh", "-c", "sleep 3; cat; exit 7")
	c.Env = append(os.Environ(), "ETCDROLL_HEARTBEAT=", "HEARTBEAT_SECONDS=1")
	var stdout, stderr strings.Builder
	c.Stdin, c.Stdout, c.Stderr = strings.NewReader("input"), &stdout, &stderr
	if err := c.Run(); c.ProcessState.ExitCode() != 7 || stdout.String() != "input" {
		t.Errorf("%v, with the output %q", err, stdout.String())
	}
	if beats := stderr.String(); !strings.Contains(beats, " s: ../../heartbeat.sh sh") || strings.Contains(beats, " s: sh") {
		t.Errorf("want only the heartbeat of the outer script:\n%s", beats)
	}
}
