package checkup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

func TestFSGroupNotes(t *testing.T) {
	const withFSGroup = fs.ModeSetgid | 0o777
	for name, test := range map[string]struct {
		tokens, root fs.FileMode
		want         string
	}{
		"no fsGroup":       {0o777, 0o777, ""},
		"matching root":    {withFSGroup, fs.ModeSetgid | 0o775, ""},
		"no setgid bit":    {withFSGroup, 0o777, "mode 2770"},
		"read-only group":  {withFSGroup, fs.ModeSetgid | 0o750, "mode 2770"},
		"mountPermissions": {withFSGroup, fs.ModeSetgid | 0o777, "mountPermissions"},
	} {
		tokens, root := t.TempDir(), t.TempDir()
		if err := errors.Join(os.Chmod(tokens, test.tokens), os.Chmod(root, test.root)); err != nil {
			t.Fatal(err)
		}
		got := strings.Join(fsGroupNotes(tokens, 1, []adminapi.Mount{{Point: root}}), "")
		if !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

func TestFSGroupNotesAWalkThatRestoredTheRoot(t *testing.T) {
	now := time.Now()
	for name, test := range map[string]struct {
		marked, podStarted time.Time // the marker's attributes are set now
		notes              int
	}{
		"at this pod's start":  {now.Add(-time.Hour), now, 1},
		"before this pod":      {now.Add(-time.Hour), now.Add(time.Hour), 0},
		"never, after marking": {now.Add(time.Hour), now, 0},
	} {
		tokens, root := t.TempDir(), t.TempDir()
		for path, modified := range map[string]time.Time{
			filepath.Join(tokens, "namespace"):                               test.podStarted,
			filepath.Join(root, fmt.Sprint(".kaas-shared.1.", os.Geteuid())): test.marked,
		} {
			if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, modified, modified), os.Chmod(filepath.Dir(path), fs.ModeSetgid|0o770)); err != nil {
				t.Fatal(err)
			}
		}
		if got := fsGroupNotes(tokens, 1, []adminapi.Mount{{Point: root, Path: root}}); len(got) != test.notes {
			t.Errorf("%s: %q, want %d notes", name, got, test.notes)
		}
	}
}
