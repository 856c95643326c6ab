package vfs

import (
	"strings"
	"testing"
)

func TestCheckAndSafetyOfMounts(t *testing.T) {
	for _, c := range []struct {
		line   string // of mountinfo, after the separator
		check  ClaimCheck
		unsafe string
	}{
		{"ext4 /dev/vda rw,discard", CheckStatx, ""},
		{"xfs /dev/sdb rw,attr2", CheckStatx, ""},
		{"overlay overlay rw,lowerdir=/a:/b,upperdir=/c", CheckStatx, ""},
		{"tmpfs  rw", CheckStatx, ""},
		{"ext4 s3fs rw", CheckStatx, ""},
		{"nfs4 filer:/export rw,vers=4.1,hard,proto=tcp", CheckStatx, ""},
		{"nfs4 filer:/softerr rw,vers=4.1,soft,proto=tcp", CheckStatx, ""},
		{"nfs filer:/export rw,vers=3,hard", CheckStatx, ""},
		{"nfs4 10.0.0.1:/pvc rw,vers=4.1,softerr,softreval,noresvport", CheckSetattr, ""},
		{"nfs4 filer:/export rw,vers=4.2,softerr", CheckSetattr, ""},
		{"nfs filer:/export rw,vers=4.1,softreval,hard", CheckSetattr, ""},
		{"nfs filer:/export rw,vers=3,softerr,mountvers=4", CheckSetattr, "vers=4.1"},
		{"ceph 10.0.0.1:6789:/ rw,name=csi", CheckStatx, ""},
		{"fuse.ceph-fuse ceph-fuse rw,user_id=0", CheckStatx, ""},
		{"fuse.glusterfs host:/volume rw,user_id=0", CheckSetattr, ""},
		{"fuse.juicefs JuiceFS:kaas rw,user_id=0", CheckSetattr, ""},
		{"fuse.mfs master:9421 rw", CheckSetxattr, ""},
		{`fuse mfs\043master:9421 rw`, CheckSetxattr, ""},
		{"9p none rw,trans=fd,rfdno=4,wfdno=4", CheckSetxattr, ""},
		{"virtiofs kataShared rw", CheckSetxattr, ""},
		{"gpfs fs1 rw", CheckSetxattr, ""},
		{"fuse.sshfs s3fs:/home rw", CheckSetxattr, ""},
		{"cifs //account/share rw,vers=3.1.1,soft", CheckSetxattr, "SMB"},
		{"smb3 //server/share rw", CheckSetxattr, "SMB"},
		{"fuse.seaweedfs filer:8888:/kaas rw", CheckSetxattr, "SeaweedFS"},
		{"fuse.s3fs s3fs rw", CheckSetxattr, "object store"},
		{"fuse.gcsfuse bucket rw", CheckSetxattr, "object store"},
		{"fuse.rclone remote:bucket rw", CheckSetxattr, "object store"},
		{"fuse mountpoint-s3 rw", CheckSetxattr, "object store"},
		{"fuse blobfuse2 rw", CheckSetxattr, "object store"},
		{`fuse s3fs\043bucket rw`, CheckSetxattr, "object store"},
		{"truncated", CheckSetxattr, ""},
	} {
		m := findMount("7 1 0:9 / /data rw shared:1 master:2 - "+c.line+"\n", mountKey{id: "7"})
		if unsafe := m.Unsafe(); m.NeededCheck() != c.check || !strings.Contains(unsafe, c.unsafe) || (unsafe == "") != (c.unsafe == "") {
			t.Errorf("%s: check %v, unsafe %q; want %v, %q", c.line, m.NeededCheck(), unsafe, c.check, c.unsafe)
		}
	}
}

func TestOnlyNFS40GetsAWarning(t *testing.T) {
	for mount, warned := range map[Mount]bool{
		{Type: "nfs4", Options: "rw,vers=4.0,hard"}:        true,
		{Type: "nfs", Options: "rw,vers=4,minorversion=0"}: true,
		{Type: "nfs4", Options: "rw,vers=4.1,hard"}:        false,
		{Type: "nfs", Options: "rw,vers=3,mountvers=4.0"}:  false,
		{Type: "fuse.other", Options: "rw,vers=4.0"}:       false,
	} {
		if got := mount.Warning(); strings.Contains(got, "vers=4.1") != warned || mount.Unsafe() != "" {
			t.Errorf("%+v: warning %q, unsafe %q", mount, got, mount.Unsafe())
		}
	}
}

func TestFindMount(t *testing.T) {
	const mountinfo = `1 0 254:0 / / rw - ext4 /dev/vda rw
garbage
12 1 0:40 / /data rw - nfs4 filer:/a rw,hard
120 12 0:41 / /data rw - cifs //filer/b rw
13 1 0:40 /sub\040dir /my\040disk\134x\01 rw - nfs4 filer:/a\011b rw,hard
14 1 0:42 / - rw - tmpfs - rw
`
	for name, c := range map[string]struct {
		key  mountKey
		want Mount
	}{
		"covered":          {newMountKey(12, true, 0, 40), Mount{"nfs4", "filer:/a", "/data", "rw,hard"}},
		"on top":           {newMountKey(120, true, 0, 41), Mount{"cifs", "//filer/b", "/data", "rw"}},
		"bind and escapes": {newMountKey(13, true, 0, 40), Mount{"nfs4", "filer:/a\tb", `/my disk\x\01`, "rw,hard"}},
		"dashes":           {newMountKey(14, true, 0, 42), Mount{"tmpfs", "-", "-", "rw"}},
		"by device":        {newMountKey(0, false, 0, 41), Mount{"cifs", "//filer/b", "/data", "rw"}},
		"not listed":       {newMountKey(99, true, 254, 0), Mount{}},
	} {
		if got := findMount(mountinfo, c.key); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestForcedCheckIsUnsafeOnlyIfWeaker(t *testing.T) {
	juice := Mount{Type: "fuse.juicefs"}
	for check, weak := range map[ClaimCheck]bool{CheckStatx: true, CheckSetattr: false, CheckSetxattr: false} {
		if d := (Description{juice, check}); d.WeakCheck() != weak || (d.Unsafe() != "") != weak {
			t.Errorf("%v: weak %t, unsafe %q", check, d.WeakCheck(), d.Unsafe())
		}
		if parsed, err := ParseClaimCheck(check.String()); parsed != check || err != nil {
			t.Errorf("%v is parsed as %v, %v", check, parsed, err)
		}
	}
	if _, err := ParseClaimCheck("list"); err == nil {
		t.Error("an unknown name is parsed")
	}
}

// recordedCalls is a claim that is linked.
type recordedCalls []string

func (r *recordedCalls) Setattr() error  { *r = append(*r, "setattr"); return nil }
func (r *recordedCalls) Setxattr() error { *r = append(*r, "setxattr"); return nil }

func (r *recordedCalls) Statx() (uint32, error) {
	*r = append(*r, "statx")
	return 2, nil
}

func TestCallsOfACheck(t *testing.T) {
	for mount, want := range map[Mount]string{
		{Type: "ext4"}: "statx",
		{Type: "nfs4", Options: "rw,vers=4.1,hard"}:    "statx",
		{Type: "nfs4", Options: "rw,vers=4.1,softerr"}: "setattr statx",
		{}: "setattr setxattr statx",
	} {
		var calls recordedCalls
		if err := mount.NeededCheck().Run(&calls, "claim"); err != nil || strings.Join(calls, " ") != want {
			t.Errorf("%+v: %v, %v; want %s", mount, calls, err, want)
		}
	}
}

func TestLonghornGetsAWarning(t *testing.T) {
	const volume = "pvc-0d5a3c1e-7b42-4f6a-9c1d-2e8f5a6b7c90"
	for mount, warned := range map[Mount]bool{
		{Type: "nfs4", Source: "10.43.0.7:/" + volume, Options: "rw,vers=4.1,softerr"}: true,
		{Type: "nfs4", Source: "10.43.0.7:/" + volume, Options: "rw,vers=4.0,hard"}:    true,
		{Type: "nfs4", Source: "[fd00::7]:/" + volume + "/subpath"}:                    true,
		{Type: "nfs4", Source: "filer:/kaas/" + volume}:                                false,
		{Type: "nfs", Source: "filer:/" + volume, Options: "rw,vers=3"}:                false,
		{Type: "ceph", Source: "10.0.0.1:6789:/" + volume}:                             false,
	} {
		if got := mount.Warning(); strings.Contains(got, "dirsync") != warned || mount.Unsafe() != "" {
			t.Errorf("%+v: warning %q, unsafe %q", mount, got, mount.Unsafe())
		}
	}
}
