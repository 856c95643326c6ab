package topicdir

import (
	"cmp"
	"context"
	"fmt"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Fence stops the leaders of a topic's partitions on a volume, as storage.Volume.FencePartition
// does. It keeps the records, and may run beside Delete.
func Fence(ctx context.Context, v *storage.Volume, t Topic) error {
	if err := fencePartitions(ctx, v, t); err != nil {
		return fmt.Errorf("fence topic %s: %w", t.Name, err)
	}
	return nil
}

func fencePartitions(ctx context.Context, v *storage.Volume, t Topic) error {
	dir, err := v.OpenDir(t.path())
	if vfs.IsGone(err) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	copies, err := listCopies(dir)
	if vfs.IsGone(err) {
		return nil // another process has just removed it
	}
	if err != nil {
		return err
	}
	errs := make([]error, len(copies))
	sideBySide(len(copies), func(i int) {
		errs[i] = ctx.Err()
		if errs[i] == nil {
			errs[i] = v.FencePartition(dir, copies[i].name())
		}
	})
	return cmp.Or(errs...)
}
