package stores_test

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
)

func TestOnlyRemoteIOErrorsNameGanesha(t *testing.T) {
	for errno, want := range map[syscall.Errno]bool{syscall.EREMOTEIO: true, syscall.EIO: false} {
		err := stores.ExplainRemoteIO(&fs.PathError{Op: "open", Path: "/data", Err: errno})
		if !errors.Is(err, errno) || strings.Contains(err.Error(), "directory_delegations=N") != want {
			t.Errorf("%v became: %v", errno, err)
		}
	}
}
