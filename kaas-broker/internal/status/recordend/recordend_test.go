package recordend_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/recordend"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestEnd(t *testing.T) {
	const unknown = -1
	// "r" is a record, "1" are three records of producer 1, and "1c" and "1a" are its markers.
	for log, want := range map[string]int64{
		"": unknown, "r": unknown, "1 1a r": unknown, "1 1c 2": unknown,
		"1 1c": 3, "1 1a": 0, "1 2 1c 2c": 6, "1 2 2a 1c": 3, "1 r 1 1a": 4, "1 1a 1 1c 1 1a": 7,
		"r" + strings.Repeat(" 1 1 1a", 20): 1,
	} {
		synctest.Test(t, func(t *testing.T) {
			p, tracker := partitionWith(t, log), &recordend.Tracker{}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			tracker.Run(ctx, func() []*storage.Partition { return []*storage.Partition{p} })
			if end, known := tracker.End(p); known != (want != unknown) || known && end != want {
				t.Errorf("%q ends at %d (%t), want %d", log, end, known, want)
			}
			storagetest.Append(t, p, storagetest.Records(t, "new", 1, 1))
			if _, known := tracker.End(p); known {
				t.Errorf("%q keeps its end after another record", log)
			}
		})
	}
}

func partitionWith(t *testing.T, log string) *storage.Partition {
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
	must.Succeed(t, err)
	t.Cleanup(func() { must.Succeed(t, engine.Close()) })
	volume, err := storage.OpenVolume(vfs.NewMem(0), storage.VolumeOptions{ClusterID: "cluster", ID: "default"})
	must.Succeed(t, err)
	topic, config := topicdir.Topic{Name: "t", ID: uuid.New(), Partitions: 1}, storage.DefaultConfig()
	must.Succeed(t, topicdir.Create(t.Context(), volume, topic, 0, 0))
	dir, err := topicdir.OpenPartition(volume, topic, 0, 0)
	must.Succeed(t, err)
	config.VerifyTransactions = false
	p, err := engine.Take(t.Context(), dir, storage.TakeOptions{Label: "t-0", Volume: volume, Config: config})
	must.Succeed(t, err)
	sequences := map[int64]int32{}
	for step := range strings.FieldsSeq(log) {
		switch id := int64(step[0]); {
		case step == "r":
			storagetest.Append(t, p, storagetest.Records(t, step, 1, 1))
		case len(step) == 1:
			storagetest.Append(t, p, storagetest.Transactional(t, id, 0, sequences[id], 3))
			sequences[id] += 3
		default:
			ticket, err := p.AppendMarker(storage.MarkerAppend{ProducerID: id, Marker: batch.Marker{Commit: step[1] == 'c'}})
			must.Succeed(t, err)
			must.Succeed(t, ticket.WaitDurable(t.Context()))
		}
	}
	return p
}
