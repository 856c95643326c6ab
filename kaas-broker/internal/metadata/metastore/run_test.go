package metastore_test

import (
	"context"
	"errors"
	"io/fs"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Everything of a deleted topic goes, whatever fails at first; its row stays an hour longer.
func TestDeletedTopicIsPurged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := vfs.NewMem(64 << 20)
		var tries, forgotten, abandoned atomic.Int32
		p := start(t, files, func(o *metastore.Options) {
			o.Abandon = func(context.Context, uuid.UUID) error { abandoned.Add(1); return nil }
			o.Forget = func(context.Context, string, uuid.UUID) error {
				if tries.Add(1) <= 2 {
					return errors.New("slots are missing")
				}
				forgotten.Add(1)
				return nil
			}
		})
		stop := p.run(t)
		defer func() { stop() }()
		topic, err := p.create("t", 3, nil)
		must.Succeed(t, err)
		must.Succeed(t, p.remove("t"))
		synctest.Wait()
		if n := len(p.Problems()); n != 1 || abandoned.Load() != 1 {
			t.Errorf("problems %v, abandoned %d times", p.Problems(), abandoned.Load())
		}
		if _, err := files.OpenDir("t"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("its directory is there: %v", err)
		}
		time.Sleep(time.Minute + time.Second)
		synctest.Wait()
		row, there := p.assignments.Current().Topic(topic.ID)
		if forgotten.Load() != 1 || len(p.Problems()) != 0 || !there || row.Cleared.IsZero() {
			t.Errorf("forgotten %d times, problems %v, row %+v", forgotten.Load(), p.Problems(), row)
		}
		time.Sleep(time.Hour + time.Second)
		synctest.Wait()
		if _, there := p.assignments.Current().Topic(topic.ID); there {
			t.Error("its row is still there")
		}
	})
}

func TestConfigurationIsWrittenBesideTheData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, vfs.NewMem(64<<20))
		defer p.run(t)()
		topic, err := p.create("t", 1, nil)
		must.Succeed(t, err)
		must.Succeed(t, p.set("t", "retention.ms", "7"))
		synctest.Wait()
		config, err := topicdir.ReadConfig(p.volume, topicdir.Topic{Name: "t", ID: topic.ID, Partitions: 1})
		if err != nil || config["retention.ms"] != "7" {
			t.Errorf("%v, %v", config, err)
		}
	})
}

// A controller that dies within a creation leaves a topic that the next one finishes.
func TestUnfinishedTopicIsFinished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := vfs.NewMem(64 << 20)
		p := start(t, files)
		id := uuid.New()
		_, err := p.assignments.Change(t.Context(), func(d *assignment.Draft) error {
			d.Put(&assignment.Topic{Name: "t", ID: id, State: assignment.Making, Partitions: make([]assignment.Partition, 3)})
			return nil
		})
		must.Succeed(t, err)
		q := start(t, files)
		defer q.run(t)()
		synctest.Wait()
		topic := q.topic(t, "t")
		if topic.ID != id {
			t.Errorf("%+v", topic)
		}
		q.leadAll(t, topic)
	})
}
