package filesystems

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// The two commands are those of docs/operate/check-storage.md. The taker's exit status is the verdict.
func TestCheckStorageOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	rig.InstallKaas(t, 1)
	rig.InstallKaas(t, 2)
	peer := strings.ToLower(rand.Text()[:8])
	rig.Do(t, "spawn", "-u", "c1", peer, "--", "kaas", "check-storage", "/data", "--role", "holder", "--peer", peer)
	t.Cleanup(func() {
		rig.Do(t, "kill", "-s", "KILL", "c1", peer)
		t.Logf("the holder:\n%s", rig.Do(t, "logs", "c1", peer))
	})
	t.Logf("the taker:\n%s", rig.OnClient(t, 2, "kaas check-storage /data --role taker --peer "+peer))
}
