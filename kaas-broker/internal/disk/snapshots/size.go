package snapshots

import (
	"context"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Size is the space that files take.
type Size struct {
	Bytes int64
	// Exclusive counts the files without another hard link, whose removal frees their space.
	Exclusive int64
}

// Add adds a file.
func (s *Size) Add(other Size) {
	s.Bytes += other.Bytes
	s.Exclusive += other.Exclusive
}

// Measure returns the size of a snapshot on all volumes. It asks for each file's attributes.
func (r Roots) Measure(ctx context.Context, name string) (total Size, _ error) {
	if err := CheckName(name); err != nil {
		return Size{}, err
	}
	var mutex sync.Mutex
	add := func(dir vfs.Dir, entry vfs.Entry) error {
		if entry.IsDir {
			return nil
		}
		size, err := MeasureFile(dir, entry.Name)
		mutex.Lock()
		defer mutex.Unlock()
		total.Add(size)
		return err
	}
	for _, root := range r {
		if err := root.do(func(all vfs.Dir) error { return walk(ctx, all, name, add) }); unlessGone(err) != nil {
			return Size{}, err
		}
	}
	return total, nil
}

// MeasureFile returns the size of one file, and does not read it. A file in memory counts as
// exclusive.
func MeasureFile(dir vfs.Dir, name string) (Size, error) {
	file, err := dir.Open(name)
	if err != nil {
		return Size{}, err
	}
	defer file.Close()
	if file.OSFile() == nil {
		size, err := file.Size()
		return Size{size, size}, err
	}
	info, err := file.OSFile().Stat()
	if err != nil {
		return Size{}, err
	}
	if hasOtherLinks(info) {
		return Size{Bytes: info.Size()}, nil
	}
	return Size{info.Size(), info.Size()}, nil
}
