package filesystems

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// NFS-Ganesha before 9.11 answers a request for a directory delegation with an illegal operation.
func TestOldGaneshaOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	rig.Need(t, harness.Ganesha)
	version := strings.TrimSpace(rig.OnServer(t, "chroot /packages ganesha.nfsd -v | head -1"))
	if !strings.Contains(version, "V6.") {
		t.Skipf("needs the server of KAAS_NFS_BACKPORTS=0, and the rig runs %s", version)
	}
	rig.InstallKaas(t, 1)
	for _, command := range []string{"--data-dir /data/" + rand.Text(), "check-storage /data"} {
		output := rig.OnClient(t, 1, "! timeout 120 kaas "+command)
		if !strings.Contains(output, "NFS-Ganesha before 9.11") || !strings.Contains(output, "directory_delegations=N") {
			t.Errorf("kaas %s does not name the cause and its remedy:\n%s", command, output)
		}
	}

	// The remedy needs no new mount.
	for _, machine := range []string{"c1", "c2"} {
		rig.Do(t, "exec", machine, "--", "sh", "-c", "echo N >"+harness.DelegationsParameter)
		t.Cleanup(func() { rig.Do(t, "exec", machine, "--", "sh", "-c", "echo Y >"+harness.DelegationsParameter) })
	}
	options := defaultOptions()
	old := rig.Start(t, options)
	l := startLoad(t, 2, old)
	options.Dir = old.Dir()
	next := rig.StartOn(t, 2, options)
	l.produceAt(next)
	l.awaitAcks(time.Now(), old)
	retire(t, l, old)
	l.expectNoLoss(next)
}
