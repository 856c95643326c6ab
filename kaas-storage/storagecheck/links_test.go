package storagecheck

import (
	"bytes"
	"io"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestMissingLinksOnlyWarn(t *testing.T) {
	for name, c := range map[string]struct {
		taker func(server vfs.FS) vfs.FS
		says  string
	}{
		"links":    {direct, ""},
		"no links": {failing(vfs.OpLink, "", answer(syscall.EPERM)), "link 1 of 33"},
		"few links": {func(server vfs.FS) vfs.FS {
			return faultfs.NewFault(server, faultfs.FailNth(10, func(op vfs.Op) bool { return op.Kind == vfs.OpLink && !op.After }, syscall.EMLINK))
		}, "link 10 of 33"},
		"no moves": {failing(vfs.OpRename, "0", answer(syscall.EXDEV)), "rename"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server, o, mount := vfs.NewMem(0), testOptions(), vfs.Mount{Type: "ext4"}
				o.JSON = false
				var out bytes.Buffer
				err := runBoth(t.Context(), o, sideOf(server, "a", mount), sideOf(c.taker(server), "a", mount), &out, io.Discard)
				warns := strings.Contains(out.String(), "\nwarn ") && strings.Contains(out.String(), "Snapshots and clones will fail")
				if err != nil || warns != (c.says != "") || !strings.Contains(out.String(), c.says) {
					t.Errorf("%v:\n%s", err, &out)
				}
				requireEmpty(t, server)
			})
		})
	}
}
