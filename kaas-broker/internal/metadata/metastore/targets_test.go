package metastore_test

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestTargetErrors(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20))
	_, err := p.create("t", 2, nil)
	must.Succeed(t, err)
	errs := p.SetTargets(t.Context(), []metastore.Target{
		{Topic: "other", Volume: assignment.DefaultVolume},
		{Topic: "t", Partition: 2, Volume: assignment.DefaultVolume},
		{Topic: "t", Partition: 1, Volume: "nowhere"},
		{Topic: "t", Partition: 1, Volume: assignment.DefaultVolume},
	})
	for i, want := range []error{metastore.ErrUnknownTopic, metastore.ErrUnknownPartition, volumes.ErrUnknown, nil} {
		if !errors.Is(errs[i], want) {
			t.Errorf("target %d: %v, want %v", i, errs[i], want)
		}
	}
}
