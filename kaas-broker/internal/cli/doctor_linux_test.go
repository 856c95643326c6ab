package cli_test

import (
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestDoctorComparesFileSystemsAndNotMounts(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		flags uintptr
		want  string
	}{
		"bind mount":          {syscall.MS_BIND, "but on the same file system as topics"},
		"another file system": {0, "!Finding: cluster-volume"},
	} {
		t.Run(name, func(t *testing.T) {
			data, cluster := t.TempDir(), t.TempDir()
			if err := syscall.Mount(cluster, cluster, "tmpfs", test.flags, ""); err != nil {
				t.Skipf("needs permission to mount a file system: %v", err)
			}
			t.Cleanup(func() { must.Succeed(t, syscall.Unmount(cluster, syscall.MNT_DETACH)) })
			b, _ := serve(t, nil, config.Input{Args: []string{"--data-dir", data, "--cluster-dir", cluster}})
			sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
			sh.Await("doctor --accept acks,idempotence,batch-size,quotas,open-files", 1, "0 not checked")
			sh.Expect("doctor", 1, test.want)
		})
	}
}
