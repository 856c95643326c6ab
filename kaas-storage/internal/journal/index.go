package journal

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// parallelScans bounds the files that are read at once, each with a buffer of scanChunk bytes.
const parallelScans = 8

// Index locates the entries of a fenced journal by partition. It holds positions, not batches, and
// is safe for concurrent use.
type Index struct {
	journal *Fenced
	files   []*indexedFile // oldest first
}

type indexedFile struct {
	name    string
	handle  vfs.File
	entries map[string][]indexedEntry // by partition
	damage  int64                     // position of a damaged entry, if damaged is set
	damaged bool
}

type indexedEntry struct {
	position int64
	end      int64
	size     int32
	epoch    int32
}

// Index reads the whole journal. Close the result before f.
func (f *Fenced) Index() (*Index, error) {
	x := &Index{journal: f, files: make([]*indexedFile, len(f.files))}
	errs := make([]error, len(f.files))
	var scans errgroup.Group
	scans.SetLimit(parallelScans)
	for i, name := range f.files {
		x.files[i] = &indexedFile{name: name}
		scans.Go(func() error {
			errs[i] = f.unlessTrimmed(name, x.files[i].load(f.dir))
			return nil
		})
	}
	_ = scans.Wait() // errs is in file order, so the reported error does not depend on timing
	if err := cmp.Or(errs...); err != nil {
		x.Close()
		return nil, err
	}
	return x, nil
}

func (f *indexedFile) load(dir vfs.Dir) error {
	handle, err := dir.Open(f.name)
	if err != nil {
		return err
	}
	f.handle = handle
	entries := make(map[string][]indexedEntry)
	valid, err := Scan(handle, func(e Entry, at Extent) error {
		entries[e.Partition] = append(entries[e.Partition], indexedEntry{at.Position, e.End, at.Size, e.Epoch})
		return nil
	})
	if err == nil {
		f.damage = valid
		f.damaged, err = Damaged(handle, valid)
	}
	if err != nil {
		return fmt.Errorf("read %s/%s: %w", dir.Path(), f.name, err)
	}
	f.entries = entries
	return nil
}

// Damage returns the first place where entries that were synced cannot be read; see Damaged.
func (x *Index) Damage() (file string, position int64, found bool) {
	for _, f := range x.files {
		if f.damaged {
			return f.name, f.damage, true
		}
	}
	return "", 0, false
}

// Partitions returns the sorted paths of the partitions that have entries.
func (x *Index) Partitions() []string {
	var paths []string
	for _, f := range x.files {
		paths = slices.AppendSeq(paths, maps.Keys(f.entries))
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Read returns, in order, the batches of those entries of a partition and epoch that end after
// offset from. It skips files that have been trimmed, so the caller must read the partition's
// segments afterwards.
func (x *Index) Read(partition string, epoch int32, from int64) ([]byte, error) {
	var batches []byte
	for _, f := range x.files {
		var err error
		batches, err = f.read(batches, partition, epoch, from)
		if err := x.journal.unlessTrimmed(f.name, err); err != nil {
			return nil, err
		}
	}
	return batches, nil
}

func (f *indexedFile) read(batches []byte, partition string, epoch int32, from int64) ([]byte, error) {
	var buffer []byte
	for _, at := range f.entries[partition] {
		if at.epoch != epoch || at.end <= from {
			continue
		}
		buffer = slices.Grow(buffer[:0], int(at.size))[:at.size]
		if err := readFull(f.handle, buffer, at.position); err != nil {
			return batches, fmt.Errorf("read journal file %s at byte %d: %w", f.name, at.position, err)
		}
		// A server crash can have dropped an entry that was not synced yet.
		entry, _, err := parseEntry(buffer)
		if err != nil {
			return batches, fmt.Errorf("journal file %s has changed at byte %d: %w", f.name, at.position, err)
		}
		batches = append(batches, entry.Batches...)
	}
	return batches, nil
}

// Close releases the files.
func (x *Index) Close() {
	for _, f := range x.files {
		if f.handle != nil {
			_ = f.handle.Close()
		}
	}
}
