package interleaving

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// reading is an owner's storage.Reader, with all that it has returned.
type reading struct {
	reader  *storage.Reader
	next    int64
	records map[int64]string // value by offset
	passed  [][2]int64       // ranges of offsets that it has read through
}

// Read reads on with a storage.Reader of the partition's first directory. Below the log start, the
// next Read continues from there.
func Read() Step {
	return Step{"read", func(o *Owner) {
		err := o.read()
		o.note("read ends", strconv.FormatInt(o.reading.next, 10), err)
		j := o.world.judge
		j.mu.Lock()
		defer j.mu.Unlock()
		if err != nil && !errors.Is(err, errAborted) && !j.destroying.Load() {
			j.violatedf("the reader of %s fails at offset %d: %w", o.name, o.reading.next, err)
		}
	}}
}

// Checkpoint moves the recovery point to the log end, without waiting for the partition to be idle.
func Checkpoint() Step {
	return Step{"checkpoint", func(o *Owner) {
		if o.lead == nil {
			return
		}
		p := o.lead.partition
		frozen := o.engine.Hold([]*storage.Partition{p}, storage.SnapshotOptions{
			Dir: func(*storage.Partition) (vfs.Dir, error) { return nil, errors.ErrUnsupported },
		})
		defer frozen.Drop()
		err := frozen.Release()
		if err == nil {
			_, err = frozen.Link(context.Background(), p) // fails after its checkpoint
		}
		o.note("checkpoint ends", "", err)
	}}
}

func (o *Owner) read() (err error) {
	r := &o.reading
	if r.reader == nil {
		if r.reader, err = storage.OpenReader(o.fs, directory); err != nil {
			return err
		}
		r.records = map[int64]string{}
	}
	disturbances := o.world.disturbances()
	bounds, err := r.reader.Bounds()
	if err != nil {
		return err
	}
	from := max(r.next, bounds.Start)
	r.next = from
	defer func() { r.passed = append(r.passed, [2]int64{from, r.next}) }()
	for record, err := range r.reader.Read(context.Background(), from) {
		switch {
		case errors.Is(err, storage.ErrOffsetOutOfRange) && o.world.deletes():
			return nil
		case err != nil:
			return err
		case record.Offset < r.next:
			return fmt.Errorf("offset %d comes again", record.Offset)
		}
		r.records[record.Offset], r.next = string(record.Value), record.Offset+1
	}
	if disturbances == 0 && o.world.disturbances() == 0 {
		r.next = max(r.next, bounds.End)
	}
	return nil
}

// disturbances counts the events after which a reader's end may fall: crashes, and takeovers that
// have begun since the first.
func (w *world) disturbances() int { return w.crashes + max(int(w.takeovers.Load())-1, 0) }

// deletes reports whether the log start may have moved. The records' timestamps are old, so any
// retention pass moves it.
func (w *world) deletes() bool { return w.deletions.Load() > 0 || w.plan.Background }

// examineReaders compares what readers have returned with what leaders have served. It runs at the
// end, when the last leader has been read and every transaction is decided.
func (w *world) examineReaders() error {
	j := w.judge
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.destroying.Load() {
		return nil
	}
	for _, o := range w.owners {
		for offset, value := range o.reading.records {
			if served, known := j.seen[offset]; known && served.value != value || !w.committed(value) {
				return fmt.Errorf("the reader of %s returns %q at offset %d, which leaders serve as %q; committed: %t",
					o.name, value, offset, served.value, w.committed(value))
			}
			w.recordsRead++
		}
		for _, passed := range o.reading.passed {
			for offset := passed[0]; offset < passed[1]; offset++ {
				_, returned := o.reading.records[offset]
				if value, acked := j.acked[offset]; acked && !returned && w.committed(value) && !j.superseded(offset) {
					return fmt.Errorf("the reader of %s skips offset %d (%s)", o.name, offset, value)
				}
			}
		}
	}
	return nil
}

// committed reports whether a record with this value is for read_committed consumers.
func (w *world) committed(value string) bool {
	var id, number, sequence int
	if _, err := fmt.Sscanf(value, "%d %d %d", &id, &number, &sequence); err != nil {
		return strings.HasPrefix(value, "producer ")
	}
	commits := w.transactors[id-firstTransactor].commits
	return number < len(commits) && commits[number]
}

// superseded reports whether compaction may have removed a record. A fenced leader's last manifest
// can show a compaction that no leader serves.
func (j *judge) superseded(offset int64) bool {
	r, known := j.seen[offset]
	for later, other := range j.seen {
		if later > offset && other.key == r.key {
			return j.gaps()
		}
	}
	return !known && j.gaps()
}
