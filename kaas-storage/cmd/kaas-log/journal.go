package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/printable"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// boundNote explains what a journal in the manifest means for the partition's segments.
func boundNote(name string) string {
	return fmt.Sprintf("bound to journal %s: the segments may lack acknowledged records until a broker takes the partition over", name)
}

// isJournal recognizes a journal by its place, or by its files if it was copied elsewhere.
func isJournal(dir vfs.Dir, path string) (bool, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return false, err
	}
	if filepath.Base(filepath.Dir(path)) == storage.JournalDir && journal.ValidName(filepath.Base(path)) {
		return true, nil
	}
	files, _, err := journal.Files(dir)
	return len(files) > 0, err
}

// scanJournalFile calls visit for each valid entry. invalidAt is where bytes other than zeros follow
// the last one, or -1.
func scanJournalFile(dir vfs.Dir, name string, visit func(journal.Entry, journal.Extent) error) (invalidAt int64, err error) {
	file, err := dir.Open(name)
	if err != nil {
		return -1, err
	}
	file = vfs.Direct(file)
	defer file.Close()
	valid, err := journal.Scan(file, visit)
	if err != nil {
		return -1, fmt.Errorf("%s at byte %d: %w", name, valid, err)
	}
	buffer := make([]byte, 64<<10)
	for position := valid; ; position += int64(len(buffer)) {
		n, err := file.ReadAt(buffer, position)
		switch {
		case slices.ContainsFunc(buffer[:n], func(b byte) bool { return b != 0 }):
			return valid, nil
		case errors.Is(err, io.EOF):
			return -1, nil
		case err != nil:
			return -1, err
		}
	}
}

// errLimit ends a dump that has shown as many batches as were asked for.
var errLimit = errors.New("limit reached")

func (d *dumper) journal(path string, dir vfs.Dir) error {
	files, open, err := journal.Files(dir)
	if err != nil {
		return err
	}
	state := "fenced: nothing more is acknowledged from it"
	if open {
		state = "open: its broker may still append"
	}
	d.linef("journal", "%s", path)
	d.linef("state", "%s", state)
	d.linef("files", "%d", len(files))
	for _, name := range files {
		fmt.Fprintf(d.out, "\nfile %s\n", name)
		invalidAt, err := scanJournalFile(dir, name, d.entry)
		switch {
		case errors.Is(err, errLimit):
			return nil
		case err != nil:
			return err
		case invalidAt >= 0:
			fmt.Fprintf(d.out, "invalid entry at byte %d: the dump reads no further in this file\n", invalidAt)
		}
	}
	return nil
}

func (d *dumper) entry(e journal.Entry, at journal.Extent) error {
	switch {
	case e.End <= d.from, d.partition != "" && e.Partition != d.partition:
		return nil
	case d.limitReached():
		return errLimit
	}
	fmt.Fprintf(d.out, "entry at byte %d: partition %s, epoch %d, end offset %d\n", at.Position, printable.Text(e.Partition), e.Epoch, e.End)
	for data := e.Batches; len(data) > 0 && !d.limitReached(); {
		position := at.Position + int64(at.Size) - int64(len(data))
		b, rest, err := batch.Next(data)
		if err != nil {
			fmt.Fprintf(d.out, "  at byte %d: %v\n", position, err)
			break
		}
		if b.LastOffset() >= d.from {
			d.batch(logtool.PlacedBatch{Position: position, Batch: b})
		}
		data = rest
	}
	return nil
}

// verifyJournal checks the journal at path. Only its witness may be left. It returns an error only
// where the reading itself failed.
func verifyJournal(path string) (verdict, error) {
	v := verdict{Sound: true, IsJournal: true}
	err := withDir(filepath.Dir(path), func(parent vfs.Dir) error { return v.verifyJournal(parent, path) })
	if err != nil {
		v.Sound, v.Error = false, err.Error()
	}
	if errors.Is(err, journal.ErrFutureVersion) {
		return v, nil
	}
	return v, err
}

func (v *verdict) verifyJournal(parent vfs.Dir, path string) error {
	opened, err := journal.Peek(parent, filepath.Base(path))
	if err != nil {
		return err
	}
	defer opened.Close()
	index, err := opened.Index()
	if err != nil {
		return err
	}
	defer index.Close()
	for _, invalid := range index.Invalid() {
		what := "the journal ends here in an invalid entry, as after a crash during a write"
		switch {
		case invalid.Position < 0:
			what = "the file is missing, and was not trimmed"
		case invalid.Entry != nil:
			what = "invalid entry of " + invalid.Entry.Partition
		case invalid.Damaged:
			what = "invalid entries, of unknown partitions"
		}
		v.add(storage.Finding{File: invalid.File, Offset: invalid.Position, What: what, Damage: invalid.Damaged})
	}
	mirrors := map[string]bool{}
	return index.Scan(func(file string, e journal.Entry, at journal.Extent) {
		if _, known := mirrors[e.Partition]; !known {
			mirrors[e.Partition] = filepath.IsLocal(e.Partition) && mayBeMirror(filepath.Join(path, "..", "..", e.Partition))
		}
		if err := checkEntry(e, mirrors[e.Partition]); err != nil {
			v.add(storage.Finding{File: file, Offset: at.Position, What: fmt.Sprintf("entry of %s: %v", e.Partition, err), Damage: true})
		}
	})
}

// mayBeMirror is also true for a partition that has been deleted or moved, or cannot be read.
func mayBeMirror(path string) bool {
	var state storage.MirrorState
	err := withDir(path, func(dir vfs.Dir) (err error) {
		state, err = logtool.ReadMirrorState(dir)
		return err
	})
	return err != nil || state.Following || state.Promoted
}

func openReadOnly(path string) (vfs.FS, error) {
	return vfs.OSWith(path, vfs.OSOptions{ReadOnly: true})
}

func withDir(path string, use func(vfs.Dir) error) error {
	disk, err := openReadOnly(path)
	if err != nil {
		return err
	}
	defer disk.Close()
	dir, err := disk.OpenDir(".")
	if err != nil {
		return err
	}
	defer dir.Close()
	return use(dir)
}

// findJournals returns the directory of journals, above the partition in dir, that has the journal or
// had it: a swept journal leaves its origin file behind.
func findJournals(dir, name string) (found string, ok bool) {
	for ; ; dir = filepath.Dir(dir) {
		for _, name := range []string{name, journal.Origin(name)} {
			if _, err := os.Stat(filepath.Join(dir, storage.JournalDir, name)); err == nil {
				return filepath.Join(dir, storage.JournalDir), true
			}
		}
		if dir == filepath.Dir(dir) {
			return "", false
		}
	}
}

// checkEntry requires what a takeover requires: intact batches with consecutive offsets.
// A mirror's batches keep the source's lower epochs.
func checkEntry(e journal.Entry, mirror bool) error {
	next := int64(-1)
	for data := e.Batches; len(data) > 0; {
		b, rest, err := batch.Next(data)
		switch {
		case err != nil:
			return err
		case !b.ValidCRC():
			return fmt.Errorf("checksum of the batch at offset %d is wrong", b.BaseOffset())
		case next >= 0 && b.BaseOffset() != next:
			return fmt.Errorf("batch begins at offset %d instead of %d", b.BaseOffset(), next)
		case b.LeaderEpoch() < 0, b.LeaderEpoch() > e.Epoch, b.LeaderEpoch() < e.Epoch && !mirror:
			return fmt.Errorf("batch has leader epoch %d, the entry says %d", b.LeaderEpoch(), e.Epoch)
		}
		next, data = b.LastOffset()+1, rest
	}
	if next != e.End {
		return fmt.Errorf("batches end at offset %d, the entry says %d", next, e.End)
	}
	return nil
}
