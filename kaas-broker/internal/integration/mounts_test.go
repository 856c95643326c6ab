package integration_test

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// mountedAs is a file system in memory that passes for a mount.
type mountedAs struct {
	vfs.FS
	description vfs.Description
}

func (m mountedAs) Description() vfs.Description { return m.description }

func mountOf(kind string, check vfs.ClaimCheck) mountedAs {
	return mountedAs{vfs.NewMem(16 << 20), vfs.Description{Mount: vfs.Mount{Type: kind}, Check: check}}
}

func storageConfig(t *testing.T, arguments ...string) *config.Config {
	t.Helper()
	return load(t, append(arguments, "--health-addr", "off", "--data-dir", "/in-memory", "--override", "kaas.storage.reserve.bytes=0")...)
}

const allowUnsafe = "--override=kaas.storage.allow.unsafe=true"

func TestUnsafeStorage(t *testing.T) {
	cluster := func(more ...string) []string {
		return append(more, "--node-id", "1", "--override", "kaas.peer.listener="+freeAddress(t))
	}
	for name, c := range map[string]struct {
		kind      string
		check     vfs.ClaimCheck
		arguments []string
		refusal   string // part of the error
		level     string // of the log line otherwise
	}{
		"safe cluster":           {"fuse.juicefs", vfs.CheckSetattr, cluster(), "", "info"},
		"cluster on SMB":         {"cifs", vfs.CheckSetxattr, cluster(), "NFS 4.1", ""},
		"cluster on a bucket":    {"fuse.s3fs", vfs.CheckSetxattr, cluster(), "object store", ""},
		"cluster, allowed":       {"fuse.seaweedfs", vfs.CheckSetxattr, cluster(allowUnsafe), "", "error"},
		"single broker on SMB":   {"cifs", vfs.CheckSetxattr, nil, "NFS 4.1", ""},
		"single broker, allowed": {"fuse.s3fs", vfs.CheckSetxattr, []string{allowUnsafe}, "", "error"},
		"weaker check":           {"fuse.juicefs", vfs.CheckStatx, nil, "remove kaas.storage.claim.check", ""},
		"weaker check, allowed":  {"fuse.juicefs", vfs.CheckStatx, []string{allowUnsafe}, "", "error"},
		"stronger check":         {"ext4", vfs.CheckSetxattr, nil, "", "info"},
	} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			b, err := broker.Open(t.Context(), broker.Options{
				Config: storageConfig(t, c.arguments...), Memory: mountOf(c.kind, c.check), Logger: zerolog.New(zerolog.SyncWriter(&log)),
			})
			if c.refusal != "" {
				if !errors.Is(err, broker.ErrUnsafeStorage) || !strings.Contains(err.Error(), c.refusal) || !strings.Contains(err.Error(), "kaas.storage.allow.unsafe") {
					t.Fatal(err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			shown := b.Report().FileSystems
			if err := serve(t, b)(); err != nil {
				t.Fatal(err)
			}
			if len(shown) != 1 || shown[0].Type != c.kind || shown[0].ClaimCheck != c.check.String() || (shown[0].Unsafe == "") != (c.level == "info") {
				t.Errorf("/healthz: %+v", shown)
			}
			if !regexp.MustCompile(`"level":"` + c.level + `".*"claim_check":"` + c.check.String()).Match(log.Bytes()) {
				t.Errorf("log: %s", &log)
			}
		})
	}
}

func TestUnsafeVolumeIsNotUsed(t *testing.T) {
	b := open(t, broker.Options{
		Config:     storageConfig(t, "--log-dirs", "bulk=/vols/bulk"),
		Memory:     vfs.NewMem(16 << 20),
		OpenVolume: func(config.Volume) (vfs.FS, error) { return mountOf("fuse.glusterfs", vfs.CheckStatx), nil },
	})
	serve(t, b)
	testwait.Eventually(t, waitTimeout, func() error {
		offline := b.Report().OfflineVolumes // empty until the first attempt to open the volume has ended
		if len(offline) == 1 && strings.Contains(offline[0].Reason, "unsafe storage") {
			return nil
		}
		return fmt.Errorf("%+v", b.Report())
	})
}

func TestOverrideCoversAFailedProbe(t *testing.T) {
	client := faultfs.NewStale(vfs.NewMem(16<<20), vfs.CheckStatx)
	client.Set(faultfs.Trash)
	if _, err := broker.Open(t.Context(), broker.Options{Config: storageConfig(t), Memory: client}); !errors.Is(err, storage.ErrNotFencing) {
		t.Errorf("without the override: %v", err)
	}
	for range 2 { // the second removes the claim of the first
		open(t, broker.Options{Config: storageConfig(t, allowUnsafe), Memory: client})
	}
}
