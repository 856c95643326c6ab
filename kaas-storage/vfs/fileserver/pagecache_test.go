package fileserver_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// dirtyFile returns a client whose file "f" holds "synced" durably, followed by an unsynced "tail".
func dirtyFile(t *testing.T, delay bool) (p *pair, client *fileserver.Client, file vfs.File) {
	t.Helper()
	p = newPair(t, fileserver.Policy{Delay: func() bool { return delay }, KeepUnsynced: true})
	client = p.server.Client("writer")
	p.a = p.root(client.Process("writer"))
	file, err := p.a.Create("f")
	must.Succeed(p.T, err)
	_, err = file.WriteAt([]byte("synced"), 0)
	must.Succeed(p.T, errors.Join(err, file.Sync()))
	_, err = file.WriteAt([]byte("tail"), 6)
	must.Succeed(p.T, err)
	return p, client, file
}

func (p *pair) othersRead(want string) {
	p.Helper()
	got, err := vfs.ReadFile(p.b, "f", 100)
	if err != nil || string(got) != want {
		p.Fatalf("another client reads %q, %v; want %q", got, err, want)
	}
}

func TestPowerOffLosesUnsentWrites(t *testing.T) {
	for want, survives := range map[string]func(fileserver.Change) bool{
		"synced":           func(fileserver.Change) bool { return false },
		"synced\x00\x00il": func(c fileserver.Change) bool { return c.Offset == 8 },
		"syncedtail":       func(fileserver.Change) bool { return true },
	} {
		p, client, file := dirtyFile(t, true)
		client.PowerOff(survives)
		must.Succeed(p.T, file.Close())
		p.othersRead(want)
	}
}

func TestFailedWriteBackIsReportedOnceAndOnlyToOpenHandles(t *testing.T) {
	for _, delay := range []bool{false, true} {
		p, client, file := dirtyFile(t, delay)
		client.FailWriteBack(func(fileserver.Change) bool { return true })
		later, err := p.a.OpenWrite("f")
		must.Succeed(p.T, err)
		must.Succeed(p.T, later.Sync())
		if err := file.Sync(); !errors.Is(err, syscall.EIO) {
			t.Fatalf("sync through the writing handle: %v, want EIO", err)
		}
		must.Succeed(p.T, file.Sync())
		p.othersRead("synced")
	}
}

func TestWriterReadsItsUnsyncedWritesAfterAServerCrash(t *testing.T) {
	p, _, _ := dirtyFile(t, false)
	must.Succeed(p.T, p.a.Sync())
	p.server.Crash(func(fileserver.Change) bool { return false })
	p.othersRead("synced")
	if got, err := vfs.ReadFile(p.a, "f", 100); err != nil || string(got) != "syncedtail" {
		t.Fatalf("the writer reads %q, %v", got, err)
	}
}
