package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage/internal/reader"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// committed dumps the partition at the root of disk by the rules of storage.Reader.
func (d *dumper) committed(ctx context.Context, path string, disk vfs.FS, dir vfs.Dir) error {
	log := reader.New(disk, ".")
	bounds, err := log.Bounds()
	if err != nil {
		return err
	}
	inspection, err := describe(dir)
	if err != nil {
		return err
	}
	d.summary(path, inspection)
	sizes, current := map[string]int64{}, ""
	for _, s := range inspection.Segments {
		sizes[s.Name] = s.Bytes
	}
	d.from = max(d.from, bounds.LocalStart)
	aborted := false
	err = log.Read(ctx, d.from, func(run *reader.Run) error {
		s := run.Segment
		for position, b := range run.Committed {
			if d.limitReached() {
				return errLimit
			}
			if name := s.Log.Name.String(); name != current {
				current = name
				d.segment(logtool.SegmentInfo{Name: name, Epoch: s.Epoch, Valid: s.Size, Bytes: max(s.Size, sizes[name])})
			}
			d.batch(logtool.PlacedBatch{Position: position, Batch: b})
		}
		aborted = aborted || run.Omitted > 0
		return nil
	})
	if errors.Is(err, errLimit) {
		err, bounds = nil, reader.Bounds{}
	}
	if err == nil {
		d.omissions(bounds, aborted)
	}
	return err
}

// describe needs only the manifest's part of an Inspection. A running broker can remove the files
// of the rest, or replace the manifest while it is read.
func describe(dir vfs.Dir) (inspection *logtool.Inspection, err error) {
	for range 3 {
		if inspection, err = logtool.Inspect(dir); inspection != nil && inspection.Manifest != "" {
			return inspection, nil
		}
	}
	return nil, err
}

func (d *dumper) omissions(bounds reader.Bounds, aborted bool) {
	note := func(applies bool, format string, values ...any) {
		if applies {
			fmt.Fprintf(d.out, "\nnot shown without --all: "+format+"\n", values...)
		}
	}
	note(aborted, "the batches of aborted transactions")
	note(bounds.OpenTransaction, "the batches from offset %d on, where a transaction is open", bounds.End)
	note(bounds.Tail, "any batches after the recovery point")
}
