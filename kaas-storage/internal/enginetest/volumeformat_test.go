package enginetest_test

import (
	"io"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

const (
	identityFile = ".kaas-volume.json"
	oldIdentity  = `{"version":1,"clusterId":"c","volumeId":"v"}`
	newIdentity  = `{"version":2,"clusterId":"c","volumeId":"v"}`
)

func TestJournalNeedsTheNewIdentityFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newJournalBroker(t, newJournalServer(), "a", alwaysJournaled)
		root, err := a.volume.OpenDir(".")
		must.Succeed(t, err)
		defer root.Close()
		expect := func(identity string, bound bool) {
			t.Helper()
			data, err := vfs.ReadFile(root, identityFile, 1<<10)
			if journal := a.boundTo("p"); err != nil || string(data) != identity || (journal != "") != bound {
				t.Errorf("bound to %q, with the identity file %s, %v", journal, data, err)
			}
		}
		refuse := func(fail func(vfs.Op) error) {
			a.mu.Lock()
			defer a.mu.Unlock()
			a.fail = fail
		}
		must.Succeed(t, vfs.WriteFileAtomic(root, identityFile, []byte(oldIdentity)))
		refuse(func(op vfs.Op) error {
			if op.Kind == vfs.OpCreate && strings.Contains(op.Name, identityFile) {
				return syscall.EACCES
			}
			return nil
		})
		p := a.take("p")
		appendDurable(t, p, records(t, "x", 1, 1))
		expect(oldIdentity, false)

		refuse(nil)
		advance(time.Minute)
		appendDurable(t, p, records(t, "x", 1, 1))
		advance(2 * time.Second)
		expect(newIdentity, true)
	})
}

// One broker upgrades the identity file while another one starts.
func TestVolumeOpensWhileItsIdentityFileIsReplaced(t *testing.T) {
	server, o := fileserver.New(fileserver.Policy{}), storage.VolumeOptions{ClusterID: "c", ID: "v"}
	first, err := server.Client("a").Process("a").OpenDir(".")
	must.Succeed(t, err)
	defer first.Close()
	must.Succeed(t, vfs.WriteFileAtomic(first, identityFile, []byte(oldIdentity)))
	replaced := false
	_, err = storage.OpenVolume(faultfs.NewFault(server.Client("b").Process("b"), func(op vfs.Op) error {
		if op.Kind == vfs.OpOpen && op.After && op.Name == identityFile && !replaced {
			replaced = true
			must.Succeed(t, vfs.WriteFileAtomic(first, identityFile, []byte(newIdentity)))
		}
		return nil
	}), o)
	if err != nil || !replaced {
		t.Errorf("replaced: %v; OpenVolume: %v", replaced, err)
	}
}

func TestIdentityFileThatReadsAsEmptyIsReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem, o := vfs.NewMem(1<<20), storage.VolumeOptions{ClusterID: "c", ID: "v"}
		_, err := storage.OpenVolume(mem, o)
		must.Succeed(t, err)
		reads := 0
		must.Succeed(t, storage.CheckIdentity(faultfs.NewFault(mem, func(op vfs.Op) error {
			if op.Kind == vfs.OpReadAt && !op.After {
				if reads++; reads <= 2 {
					return io.EOF
				}
			}
			return nil
		}), o))
		if reads != 3 {
			t.Errorf("the identity file was read %d times, want 3", reads)
		}
	})
}
