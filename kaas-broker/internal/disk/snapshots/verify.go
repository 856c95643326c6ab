package snapshots

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sync/errgroup"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Finding is a file that differs from what was written.
type Finding struct {
	// Partition is nil for a file of the cluster directory.
	Partition    *Located
	File, Reason string
}

func (f Finding) String() string {
	if f.Partition == nil {
		return fmt.Sprintf("cluster directory: %s %s", f.File, f.Reason)
	}
	return fmt.Sprintf("partition %s: %s %s", f.Partition, f.File, f.Reason)
}

// parallelScrubs is how many partitions are verified at a time if their records are read without a rate
// limit. Other checks, such as those of each backup, leave most of the file server to the brokers.
const parallelScrubs = 32

const reasonMissing = "is missing"

// Segment is a file of records.
type Segment struct {
	Partition *Located
	File
}

// Segments returns all segments, in the order of Partitions and of their offsets.
func (s *Snapshot) Segments() (all []Segment) {
	for i := range s.Partitions {
		for _, f := range s.Partitions[i].Files {
			if strings.HasSuffix(f.Name, ".log") {
				all = append(all, Segment{&s.Partitions[i], f})
			}
		}
	}
	return all
}

// Verify compares all files with the inventory, and reads every batch of the given segments through
// the meter. Its error means that the snapshot could not be examined, as without permission.
func (s *Snapshot) Verify(ctx context.Context, segments []Segment, meter *Meter) ([]Finding, error) {
	var findings []Finding
	for _, f := range s.Inventory.ClusterFiles {
		if _, err := s.ReadClusterFile(f); err != nil {
			reason, damaged := reasonOf(err)
			if !damaged {
				return nil, err
			}
			findings = append(findings, Finding{nil, f.Name, reason})
		}
	}
	chosen := make(map[*Located]map[string]bool)
	for _, segment := range segments {
		if chosen[segment.Partition] == nil {
			chosen[segment.Partition] = make(map[string]bool)
		}
		chosen[segment.Partition][segment.Name] = true
	}
	checks := make([]partitionCheck, len(s.Partitions))
	work, running := errgroup.WithContext(ctx)
	work.SetLimit(parallel)
	if len(segments) > 0 && meter.BytesPerSecond <= 0 {
		work.SetLimit(parallelScrubs)
	}
	for i := range checks {
		check := &checks[i]
		check.partition, check.chosen = &s.Partitions[i], chosen[&s.Partitions[i]]
		work.Go(func() error {
			if err := check.run(running, s, meter); err != nil {
				return fmt.Errorf("partition %s: %w", check.partition, err)
			}
			meter.partitions.Add(1)
			return nil
		})
	}
	if err := work.Wait(); err != nil {
		return nil, err
	}
	for _, check := range checks {
		findings = append(findings, check.findings...)
	}
	return findings, nil
}

type partitionCheck struct {
	partition *Located
	chosen    map[string]bool // the segments to read
	findings  []Finding
}

func (c *partitionCheck) run(ctx context.Context, s *Snapshot, meter *Meter) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	dir, err := s.OpenPartition(*c.partition)
	if err != nil {
		return c.note(c.partition.path(), err)
	}
	defer dir.Close()
	if len(c.chosen) > 0 {
		dir = logtool.ReadOnce(dir)
	}
	for _, f := range c.partition.Files {
		if err := c.note(f.Name, f.Check(dir)); err != nil {
			return err
		}
	}
	if len(c.findings) > 0 || len(c.chosen) == 0 {
		return nil
	}
	return c.readRecords(inventoried{dir, c.partition.Files, func(bytes int) error { return meter.take(ctx, bytes) }})
}

func (c *partitionCheck) readRecords(dir vfs.Dir) error {
	log, err := logtool.InspectFiles(dir)
	if err != nil {
		return c.note("the manifest", err)
	}
	for index, segment := range log.Segments {
		if !c.chosen[segment.Name] {
			continue
		}
		before := len(c.findings)
		err := log.VerifySegment(index, func(f storage.Finding) {
			if len(c.findings) == before { // one wrong length makes all later batches look damaged
				c.findings = append(c.findings, Finding{c.partition, f.File, damagedAt(f.Offset, f.What)})
			}
		})
		if err := c.note(segment.Name, err); err != nil {
			return err
		}
	}
	return nil
}

// note turns damage into a finding, and returns any other error.
func (c *partitionCheck) note(file string, err error) error {
	reason, damaged := reasonOf(err)
	if !damaged {
		return err
	}
	c.findings = append(c.findings, Finding{c.partition, file, reason})
	return nil
}

func reasonOf(err error) (reason string, damaged bool) {
	if mismatch, is := errors.AsType[*MismatchError](err); is {
		return mismatch.Reason, true
	}
	if corrupt, is := errors.AsType[*storage.CorruptionError](err); is {
		return damagedAt(corrupt.Offset, corrupt.Cause), true
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, storage.ErrNoManifest) {
		return reasonMissing, true
	}
	for _, cause := range []syscall.Errno{syscall.EIO, syscall.ELOOP, syscall.EISDIR, syscall.ENOTDIR} {
		if errors.Is(err, cause) {
			return "cannot be read: " + cause.Error(), true
		}
	}
	return "", false
}

func damagedAt(position int64, what string) string {
	if position < 0 {
		return "is damaged: " + what
	}
	return fmt.Sprintf("is damaged at byte %d: %s", position, what)
}

// inventoried is a partition's directory without the files that the inventory does not name, such as
// those of an earlier copy to the same place. It reports the reads of segments.
type inventoried struct {
	vfs.Dir

	files []File
	read  func(bytes int) error
}

func (d inventoried) List() ([]vfs.Entry, error) {
	entries := make([]vfs.Entry, len(d.files))
	for i, f := range d.files {
		entries[i].Name = f.Name
	}
	slices.SortFunc(entries, func(a, b vfs.Entry) int { return strings.Compare(a.Name, b.Name) })
	return entries, nil
}

func (d inventoried) Open(name string) (vfs.File, error) {
	file, err := d.Dir.Open(name)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return file, err
	}
	return meteredFile{file, d.read}, nil
}
