package vfs

import (
	"errors"
	"io/fs"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestFailedRequestsForDelegationsAreExplained(t *testing.T) {
	for _, c := range []struct {
		errno        unix.Errno
		client, want string
	}{
		{unix.EREMOTEIO, "7.3.11", "NFS-Ganesha"},
		{unix.EINVAL, "6.19.0", "fs.leases-enable=1"},
		{unix.EINVAL, "7.0.13+deb13-cloud-amd64", "fs.leases-enable=1"},
		{unix.EINVAL, "6.18.15", ""},
		{unix.EINVAL, "7.1.0", ""},
		{unix.EIO, "7.0.9", ""},
	} {
		t.Run(c.errno.Error()+" on "+c.client, func(t *testing.T) {
			fails := func() bool { return failsOnRefusedDelegation(c.client) }
			plain := &fs.PathError{Op: "open", Path: "/data", Err: c.errno}
			once := explainDelegationError(plain, fails)
			explanation := strings.TrimPrefix(once.Error(), plain.Error())
			if !errors.Is(once, c.errno) || !strings.Contains(explanation, c.want) || (explanation == "") != (c.want == "") {
				t.Errorf("got %q, want an explanation with %q", once, c.want)
			}
			if twice := explainDelegationError(once, fails); twice.Error() != once.Error() {
				t.Errorf("explained twice: %v", twice)
			}
		})
	}
}

func TestErrorsOfFileCallsAreExplained(t *testing.T) {
	if err := pathError("open", "/data", "file", unix.EREMOTEIO); !strings.Contains(err.Error(), "NFS-Ganesha") {
		t.Errorf("got %v", err)
	}
}
