package checkup

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"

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
		got := strings.Join(fsGroupNotes(tokens, []adminapi.Mount{{Point: root}}), "")
		if !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}
