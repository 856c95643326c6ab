package enginetest_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

const mirrorFloor = 100

// follower is a following partition that commits through the journal. Use it in a synctest bubble.
type follower struct {
	*storage.Partition

	t       *testing.T
	server  *fileserver.Server
	broker  *journalBroker
	options storage.TakeOptions
}

func newFollower(t *testing.T, changes ...func(*storage.Config)) *follower {
	topic := topicdir.Topic{Name: "t", ID: uuid.UUID{1}, Partitions: 1}
	f := &follower{t: t, server: newJournalServer()}
	f.options = storage.TakeOptions{Path: topicdir.PartitionPath(topic, 0, 0), Config: storage.DefaultConfig()}
	for _, change := range changes {
		change(&f.options.Config)
	}
	volume := newJournalBroker(t, f.server, "controller", storage.Options{}).volume
	must.Succeed(t, topicdir.CreateAll(t.Context(), volume, []topicdir.Growth{{Topic: topic, New: []int32{0}, Following: true}}, mirrorFloor)[0])
	f.failOver()
	return f
}

// failOver takes the partition on a new machine. What the old one has not synced is lost.
func (f *follower) failOver() {
	f.t.Helper()
	name := "first"
	if f.Partition != nil {
		name = fmt.Sprint("after", f.Epoch())
	}
	f.broker = newJournalBroker(f.t, f.server, name, storage.Options{
		Journal: storage.JournalOptions{Always: true, BufferBytes: defaultBuffer}, TailCacheBytes: 1 << 20, CompactionInterval: -1, CompactionMemory: 1 << 10,
	})
	f.options.Volume = f.broker.volume
	var err error
	f.Partition, err = f.broker.engine.Take(f.t.Context(), f.broker.open(f.options.Path), f.options)
	must.Succeed(f.t, err)
}

func (f *follower) dir() vfs.Dir {
	dir := f.broker.open(f.options.Path)
	f.t.Cleanup(func() { dir.Close() })
	return dir
}

func (f *follower) manifest() string { return fmt.Sprintf("manifest.%08x", f.Epoch()) }

// sourceBatch has two records, whose keys are unique and whose timestamps are their offsets.
func sourceBatch(offset int64, epoch int32, changes ...func(*batch.Builder)) batch.Batch {
	builder := batch.NewBuilder()
	builder.BaseOffset, builder.LeaderEpoch = offset, epoch
	for i := range int64(2) {
		builder.Add(offset+i, fmt.Append(nil, offset+i), []byte("value"))
	}
	for _, change := range changes {
		change(builder)
	}
	b, _ := builder.Build()
	return b
}

func (f *follower) mirror(batches ...batch.Batch) error {
	ticket, _, err := f.AppendMirrored(slices.Concat(batches...))
	return errors.Join(err, ticket.WaitDurable(f.t.Context()))
}

// consume reads the whole log as a consumer does, and copies each section in pieces.
func (f *follower) consume(maxBytes int) (log []byte) {
	f.t.Helper()
	for next := f.Offsets().LogStart; ; {
		section, err := f.ReadWait(f.t.Context(), next, storage.ReadOptions{MaxBytes: maxBytes, AtLeastOneBatch: true})
		if must.Succeed(f.t, err); section == nil {
			return log
		}
		data := make([]byte, section.Size())
		reader := io.NewSectionReader(section, 0, section.Size())
		for piece := range slices.Chunk(data, maxBytes/3+1) {
			_, err := io.ReadFull(reader, piece)
			must.Succeed(f.t, err)
		}
		for b, rest, err := batch.Next(data); !errors.Is(err, batch.ErrTruncated); b, rest, err = batch.Next(rest) {
			must.Succeed(f.t, err)
			log, next = append(log, b...), b.LastOffset()+1
		}
		if end, err := section.End(); err != nil || end < next {
			f.t.Fatalf("a section up to offset %d ends at %d: %v", next, end, err)
		}
		section.Release()
	}
}

func (f *follower) serves(batches ...batch.Batch) {
	f.t.Helper()
	for maxBytes := 1; maxBytes < 800; maxBytes += 13 {
		if got, want := f.consume(maxBytes), slices.Concat(batches...); !bytes.Equal(got, want) {
			f.t.Fatalf("reads of %d bytes:\n got %x\nwant %x", maxBytes, got, want)
		}
	}
}

func (f *follower) refuses(err, want error) {
	f.t.Helper()
	if !errors.Is(err, want) {
		f.t.Fatalf("got %v, want %v", err, want)
	}
}
