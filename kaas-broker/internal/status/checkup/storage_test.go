package checkup

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestDescribeMount(t *testing.T) {
	for _, c := range []struct{ kind, source, options, wantOptions, concern string }{
		{"ext4", "/dev/sda", "rw,errors=remount-ro", "rw,errors=remount-ro", ""},
		{"nfs4", "filer:/kaas", "rw,vers=4.1,hard", "rw,vers=4.1,hard", ""},
		{"nfs4", "filer:/kaas", "vers=4.0", "vers=4.0", "NFS 4.0"},
		{"nfs4", "filer:/kaas", "vers=4.1,soft", "vers=4.1,soft", "untested"},
		{"ceph", "mon:/", "rw,name=kaas,secret=SECRET", "rw", ""},
		{"fuse.juicefs", "redis://:SECRET@db/1", "rw,unheard_of=SECRET", "rw", ""},
		{"fuse", "mfs#master:9421", "mfspassword=SECRET", "", ""},
		{"cifs", "//ada:SECRET@filer/kaas", "pass=SECRET,SECRET,vers=3.0", "vers=3.0", "SMB"},
		{"fuse.sshfs", "ada:SECRET@filer:", "", "", "not among"},
		{"tmpfs", "tmpfs", "rw", "rw", "do not outlive"},
	} {
		mount := vfs.Mount{Type: c.kind, Source: c.source, Options: c.options}
		got := describeMount("default", "/data", vfs.Description{Mount: mount, Check: mount.NeededCheck()})
		concerns := strings.Join(got.Concerns, " ")
		if strings.Contains(fmt.Sprint(got), "SECRET") || got.Options != c.wantOptions ||
			!strings.Contains(concerns, c.concern) || (concerns == "") != (c.concern == "") {
			t.Errorf("%+v is described as %+v", mount, got)
		}
	}
}
