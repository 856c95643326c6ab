package journal

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// parallelScans bounds the files that are read at once, each with a buffer of scanChunk bytes.
const parallelScans = 8

// Index locates the entries of a fenced journal by partition. It holds positions, not batches, and
// is safe for concurrent use. Fenced.Index scans the files once, and each takeover then gets its
// partition's batches from Read.
//
// A file can be missing for two reasons. It is lost, which is damage, if the witness says that it
// must exist. Otherwise it was trimmed or swept, and its entries are no longer needed. That can
// happen at any time, because a fenced owner may still be trimming.
type Index struct {
	journal *Fenced
	files   []*indexedFile // oldest first
}

type indexedFile struct {
	name    string
	least   int64                     // its acknowledged bytes according to the lengths file, or 0
	handle  vfs.File                  // reads from the server
	cached  vfs.File                  // reads through the client's cache; nil without a vfs.Cache
	checked int64                     // the entries before this position were valid in the cache
	entries map[string][]indexedEntry // by partition; nil if the file is lost or trimmed
	invalid []Invalid
}

// indexedEntry locates one entry in its file.
type indexedEntry struct {
	position int64
	end      int64 // offset after its last record
	size     int32
	epoch    int32
	damaged  *Invalid // nil for an intact entry
}

// Index reads the whole journal. Close the result before f.
func (f *Fenced) Index() (*Index, error) {
	w, _, err := findWitness(f.parent, f.name)
	if err != nil {
		return nil, err
	}
	lost, err := f.lostFiles(w)
	if err != nil {
		return nil, err
	}
	// f.lengths is already set if f comes from Peek, which opens a journal without a fence. Its
	// files may still grow, so a length that was read only now could look like a lost end.
	if f.lengths == nil && len(f.files) > 0 {
		f.lengths, err = readLengths(f.parent, f.name)
		if err != nil {
			return nil, err
		}
	}
	witnessed := w.files()
	x := &Index{journal: f, files: make([]*indexedFile, len(f.files))}
	errs := make([]error, len(f.files))
	var scans errgroup.Group
	scans.SetLimit(parallelScans)
	for i, name := range f.files {
		x.files[i] = &indexedFile{name: name, least: f.lengths[name]}
		scans.Go(func() error {
			finished := i+1 < len(f.files)
			err := x.files[i].load(f, finished, slices.Contains(witnessed, name))
			errs[i] = f.unlessTrimmed(name, err)
			return nil
		})
	}
	_ = scans.Wait() // errs is in file order, so the reported error does not depend on timing
	if err := cmp.Or(errs...); err != nil {
		x.Close()
		return nil, err
	}
	for _, name := range lost {
		x.files = append(x.files, &indexedFile{name: name, invalid: []Invalid{{File: name, Position: -1, Damaged: true}}})
	}
	slices.SortFunc(x.files, func(a, b *indexedFile) int { return cmp.Compare(a.name, b.name) })
	return x, nil
}

// load indexes a file, and continues after damage. A crash can tear only bytes that were not
// synced, and three facts prove a sync:
//
//   - finished means that a later file exists. The whole file was synced before that one was
//     created.
//   - witnessed means that the journal's witness names the file. Its first entry was synced.
//   - The bytes below f.least were acknowledged.
//
// Where the valid entries stop, the verdict depends on what follows them:
//
//	                            invalid bytes    only zeros, or the end of the file
//	short of a proved length    damage           damage
//	else, in a finished file    damage           the normal end
//	else                        examine decides  the normal end
//
// The first row covers the last two facts. finished proves no length.
func (f *indexedFile) load(j *Fenced, finished, witnessed bool) (err error) {
	dir, scanned := j.dir, j.Scanned
	if err := f.open(dir); err != nil {
		return err
	}
	entries := make(map[string][]indexedEntry)
	var all []Invalid
	add := func(e Entry, at Extent) error {
		indexed := indexedEntry{position: at.Position, end: e.End, size: at.Size, epoch: e.Epoch}
		entries[e.Partition] = append(entries[e.Partition], indexed)
		if scanned != nil {
			scanned(at)
		}
		return nil
	}
	if f.cached != nil {
		// The file is scanned through the cache first, because takeovers read each entry again, and
		// only the cache serves that without a call. A right checksum proves an entry wherever it
		// was read. The scan then continues on the server, which alone decides where the file ends
		// and whether it has an error.
		f.checked, _ = scanFrom(f.cached, 0, j.Turn, add)
	}
	// Each pass scans up to the next invalid bytes. examine then gives the position at which the scan
	// continues, or -1 at the end.
	for position := f.checked; position >= 0; {
		valid, err := scanFrom(f.handle, position, j.Turn, add)
		short := valid < f.least || (witnessed && valid == 0) // bytes that were synced are missing
		var invalid *Invalid
		if err == nil {
			invalid, position, err = examine(f.handle, valid, finished || short)
		}
		if err != nil {
			return fmt.Errorf("read %s/%s: %w", dir.Path(), f.name, err)
		}
		if invalid == nil && position < 0 && short {
			// The file ends, or has only zeros, where synced entries should be.
			invalid = &Invalid{Position: valid, Damaged: true}
		}
		if invalid == nil {
			continue
		}
		invalid.File = f.name
		all = append(all, *invalid)
		if e := invalid.Entry; e != nil {
			indexed := indexedEntry{position: valid, end: e.End, epoch: e.Epoch, damaged: invalid}
			entries[e.Partition] = append(entries[e.Partition], indexed)
		}
	}
	f.entries = entries
	f.invalid = all
	return nil
}

func (f *indexedFile) open(dir vfs.Dir) error {
	file, err := dir.Open(f.name)
	if err != nil {
		return err
	}
	f.handle = vfs.Direct(file)
	if vfs.CacheOf(file) == nil {
		return nil
	}
	cached, err := dir.Open(f.name)
	if err != nil {
		return err
	}
	f.cached = cached
	return nil
}

// Invalid returns the damaged parts of the journal, and a torn write at its end.
func (x *Index) Invalid() (all []Invalid) {
	for _, f := range x.files {
		all = append(all, f.invalid...)
	}
	return all
}

// Scan visits the entries of each file up to its first invalid one.
func (x *Index) Scan(visit func(file string, e Entry, at Extent)) error {
	for _, f := range x.files {
		if f.entries == nil {
			continue // lost or trimmed
		}
		if _, err := Scan(f.handle, func(e Entry, at Extent) error { visit(f.name, e, at); return nil }); err != nil {
			return err
		}
	}
	return nil
}

// OfAnyPartition reports whether the part may have held acknowledged entries of any partition.
func (i Invalid) OfAnyPartition() bool { return i.Damaged && i.Entry == nil }

// LastEpoch returns the highest leader epoch in the entries of a partition, or -1.
func (x *Index) LastEpoch(partition string) int32 {
	epoch := int32(-1)
	for _, f := range x.files {
		for _, at := range f.entries[partition] {
			epoch = max(epoch, at.epoch)
		}
	}
	return epoch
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

// Records is what a journal has of one partition.
type Records struct {
	Batches []byte   // intact and ascending, with gaps at damage and where the journal was bypassed
	End     int64    // offset after the last entry, damaged ones included
	Damage  *Invalid // the last damage that may have cost the partition records
	// EndUnknown is set if that damage may have held entries after End.
	EndUnknown bool
}

// Read returns those entries of a partition and epoch that end after offset from. It skips files
// that have been trimmed meanwhile, whose entries are in the partition's segments by then. So the
// caller must read the segments after this call, or it could miss those records in both places.
func (x *Index) Read(partition string, epoch int32, from int64) (Records, error) {
	var r Records
	for _, f := range x.files {
		if err := x.journal.unlessTrimmed(f.name, f.read(&r, partition, epoch, from)); err != nil {
			return Records{}, err
		}
	}
	return r, nil
}

// read adds the file's entries of a partition and epoch to r. Files must be read oldest first.
func (f *indexedFile) read(r *Records, partition string, epoch int32, from int64) error {
	var buffer []byte
	last := int64(math.MinInt64) // position of the last such entry
	for _, at := range f.entries[partition] {
		if at.epoch != epoch {
			continue
		}
		// An entry after damage makes the end known again: whatever the damage has cost the
		// partition lies below the end of this entry.
		last = at.position
		r.EndUnknown = false
		if at.end <= from {
			continue
		}
		if at.damaged != nil {
			// These are the batches of the damaged entry that are still intact.
			r.Batches = append(r.Batches, at.damaged.Entry.Batches...)
			r.End = at.end
			r.Damage = at.damaged
			continue
		}
		buffer = slices.Grow(buffer[:0], int(at.size))[:at.size]
		source := f.handle
		if at.position < f.checked {
			source = f.cached
		}
		if err := readFull(source, buffer, at.position); err != nil {
			return fmt.Errorf("read journal file %s at byte %d: %w", f.name, at.position, err)
		}
		// The entry was valid during the scan, but a server crash can since have dropped it if it
		// was not synced yet.
		entry, _, err := parseEntry(buffer)
		if err != nil {
			return fmt.Errorf("journal file %s has changed at byte %d: %w", f.name, at.position, err)
		}
		r.Batches = append(r.Batches, entry.Batches...)
		r.End = at.end
	}
	// Damage that names no partition may have held entries of this one. Its end is known only if one
	// of its entries follows the damage, in this file or a later one. A lost file has no entries
	// and the position -1, which is still above last.
	for _, invalid := range f.invalid {
		if invalid.OfAnyPartition() {
			r.Damage = &invalid
			r.EndUnknown = invalid.Position > last
		}
	}
	return nil
}

// Close releases the files.
func (x *Index) Close() {
	for _, f := range x.files {
		for _, file := range [...]vfs.File{f.handle, f.cached} {
			if file != nil {
				_ = file.Close()
			}
		}
	}
}
