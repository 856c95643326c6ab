//go:build unix

package mountpoints_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/mountpoints"
)

const rootMount = "/dev/vda / ext4 rw 0 0\n"

func table(t *testing.T, mounted, fstab string) mountpoints.Table {
	t.Helper()
	dir := t.TempDir()
	files := mountpoints.Table{Mounted: dir + "/mounts", Fstab: dir + "/fstab", Recorded: dir + "/state/mounts"}
	must.Succeed(t, os.WriteFile(files.Mounted, []byte(rootMount+mounted), 0o600))
	must.Succeed(t, os.WriteFile(files.Fstab, []byte(rootMount+fstab), 0o600))
	return files
}

func TestMountsOfFstab(t *testing.T) {
	const share = "filer:/kaas /absent/share nfs4 hard 0 0\n"
	for name, c := range map[string]struct{ mounted, fstab, path, missing string }{
		"mounted":             {share, share, "/absent/share/kaas", ""},
		"the mount point":     {"", share, "/absent/share", "/absent/share,"},
		"a subdirectory":      {"", share, "/absent/share/a/b", "/absent/share,"},
		"a longer name":       {"", share, "/absent/shared", ""},
		"a comment":           {"", "#" + share, "/absent/share", ""},
		"swap":                {"", "/dev/vdb none swap sw 0 0\n", "/absent/none", ""},
		"below another mount": {"filer:/ /absent nfs4 rw 0 0\n", share, "/absent/share/kaas", "/absent/share,"},
		"a mount below it":    {"filer:/ /absent/share/kaas nfs4 rw 0 0\n", share, "/absent/share/kaas", ""},
		"only a trigger":      {"systemd-1 /absent/share autofs rw 0 0\n", share, "/absent/share", "/absent/share,"},
		"a space and a slash": {"", `filer:/ /absent/my\040share/ nfs4 hard`, "/absent/my share/kaas", "/absent/my share,"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := table(t, c.mounted, c.fstab).Missing(c.path)
			if err != nil || !strings.Contains(got, c.missing) || (got == "") != (c.missing == "") {
				t.Errorf("got %q and %v, want %q", got, err, c.missing)
			}
		})
	}
}

func TestRecordedMountIsMissedBehindALink(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must.Succeed(t, err)
	point, link := filepath.Join(dir, "my share"), filepath.Join(dir, "link")
	must.Succeed(t, os.Mkdir(point, 0o700))
	must.Succeed(t, os.Symlink(point, link))
	files := table(t, "filer:/ "+dir+`/my\040share nfs4 rw 0 0`+"\n", "")
	for range 2 {
		must.Succeed(t, files.Record(link+"/kaas"))
		must.Succeed(t, files.Record("/absent"))
	}
	if text, err := os.ReadFile(files.Recorded); err != nil || strings.Count(string(text), "\n") != 1 {
		t.Errorf("recorded %q, error %v", text, err)
	}
	if got, err := files.Missing(link + "/kaas"); err != nil || got != "" {
		t.Errorf("while mounted: %q, %v", got, err)
	}
	must.Succeed(t, os.WriteFile(files.Mounted, []byte(rootMount), 0o600))
	if got, err := files.Missing(link + "/kaas"); err != nil || !strings.Contains(got, point) {
		t.Errorf("after the unmount: %q, %v", got, err)
	}
}
