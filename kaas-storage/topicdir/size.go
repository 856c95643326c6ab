package topicdir

import (
	"cmp"
	"context"
	"fmt"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Size returns the bytes of a topic's files on a volume, or 0 if it has no directory there. It
// stats every file, so do not call it often.
func Size(ctx context.Context, v *storage.Volume, t Topic) (int64, error) {
	sizes, err := Sizes(ctx, v, t)
	var total int64
	for _, size := range sizes {
		total += size
	}
	return total, err
}

// Sizes is like Size, for each partition directory of the topic.
func Sizes(ctx context.Context, v *storage.Volume, t Topic) (map[Copy]int64, error) {
	dir, err := v.OpenDir(t.path())
	if vfs.IsGone(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("measure topic %s: %w", t.Name, err)
	}
	defer func() { _ = dir.Close() }()
	copies, err := listCopies(dir)
	if err != nil {
		return nil, fmt.Errorf("measure topic %s: %w", t.Name, err)
	}
	sizes := make([]int64, len(copies))
	errs := make([]error, len(copies))
	sideBySide(len(copies), func(i int) {
		errs[i] = ctx.Err()
		if errs[i] == nil {
			sizes[i], errs[i] = sizeOf(dir, copies[i])
		}
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, fmt.Errorf("measure topic %s: %w", t.Name, err)
	}
	all := make(map[Copy]int64, len(copies))
	for i, c := range copies {
		all[c] = sizes[i]
	}
	return all, nil
}

func sizeOf(topic vfs.Dir, c Copy) (int64, error) {
	dir, err := topic.OpenDir(c.name())
	if vfs.IsGone(err) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer func() { _ = dir.Close() }()
	entries, err := dir.List()
	if err != nil {
		return 0, err
	}
	var total int64
	for _, entry := range entries {
		if entry.IsDir {
			continue
		}
		file, err := dir.Stat(entry.Name)
		if vfs.IsGone(err) {
			continue // retention or its leader has removed it
		}
		if err != nil {
			return 0, err
		}
		total += file.Size
	}
	return total, nil
}
