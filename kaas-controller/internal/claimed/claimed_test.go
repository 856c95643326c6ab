package claimed_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/internal/claimed"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestWriteAfterErrors(t *testing.T) {
	create, rename, sync := vfs.Op{Kind: vfs.OpCreate}, vfs.Op{Kind: vfs.OpRename}, vfs.Op{Kind: vfs.OpSyncDir}
	for name, tc := range map[string]struct {
		failing     []vfs.Op
		claim, want error
		content     string
		files       int // temporary files that were created
	}{
		"create":               {[]vfs.Op{create}, nil, nil, "new", 1},
		"create twice":         {[]vfs.Op{create, create}, nil, vfs.ErrNotReplaced, "old", 0},
		"rename":               {[]vfs.Op{rename}, nil, nil, "new", 1},
		"rename twice":         {[]vfs.Op{rename, rename}, nil, syscall.ESTALE, "old", 1},
		"reply of the rename":  {[]vfs.Op{{Kind: vfs.OpRename, After: true}}, nil, syscall.ESTALE, "new", 1},
		"rename without claim": {[]vfs.Op{rename}, clusterdir.ErrFenced, clusterdir.ErrFenced, "old", 1},
		"sync":                 {[]vfs.Op{sync}, nil, nil, "new", 2},
		"sync twice":           {[]vfs.Op{sync, sync}, nil, syscall.ESTALE, "new", 2},
		"sync, then create":    {[]vfs.Op{sync, create}, nil, syscall.ESTALE, "new", 1},
	} {
		t.Run(name, func(t *testing.T) {
			var failing []vfs.Op
			files := 0
			dir, err := faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
				if len(failing) > 0 && op.Kind == failing[0].Kind && op.After == failing[0].After {
					failing = failing[1:]
					return syscall.ESTALE
				}
				if op.Kind == vfs.OpCreate && op.After {
					files++
				}
				return nil
			}).OpenDir(".")
			if err != nil {
				t.Fatal(err)
			}
			if err := vfs.WriteFileAtomic(dir, "file", []byte("old")); err != nil {
				t.Fatal(err)
			}
			failing, files = tc.failing, 0
			err = claimed.Write(dir, "file", []byte("new"), func() error { return tc.claim })
			if !errors.Is(err, tc.want) || errors.Is(err, vfs.ErrNotReplaced) != errors.Is(tc.want, vfs.ErrNotReplaced) {
				t.Errorf("got %v, want %v", err, tc.want)
			}
			if content, err := vfs.ReadFile(dir, "file", 10); err != nil || string(content) != tc.content || files != tc.files {
				t.Errorf("the file has %q after %d temporary files: %v", content, files, err)
			}
		})
	}
}
