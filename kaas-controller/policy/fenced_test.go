package policy_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

func TestFailedWriteReportsALostClaim(t *testing.T) {
	for _, test := range []struct {
		write, check, want error
		ends               bool
	}{
		{syscall.ESTALE, clusterdir.ErrFenced, clusterdir.ErrFenced, true},
		{syscall.ENOENT, clusterdir.ErrFenced, clusterdir.ErrFenced, true},
		{syscall.ENOSPC, clusterdir.ErrFenced, clusterdir.ErrFenced, true},
		{syscall.ESTALE, nil, syscall.ESTALE, false},
		{syscall.ESTALE, syscall.EIO, syscall.ESTALE, false},
	} {
		e := newExhaustible(t)
		e.write, e.fenced = test.write, test.check
		_, err := e.Change(t.Context(), allow("bob"))
		if !errors.Is(err, test.want) || (e.Err() != nil) != test.ends {
			t.Errorf("write %v, check %v: got %v, and the store ended with %v", test.write, test.check, err, e.Err())
		}
	}
}
