package ownership_test

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// dropSegmentTable leaves the manifest of partition 0 as v0.0.7 writes it.
func (b *bench) dropSegmentTable(topic *catalog.Topic, epoch storage.Epoch) {
	dir, err := topicdir.OpenPartition(b.volume, dirs(topic), 0, 0)
	must.Succeed(b.t, err)
	defer dir.Close()
	name := fmt.Sprintf("manifest.%08x", epoch)
	data, err := vfs.ReadFile(dir, name, 1<<20)
	must.Succeed(b.t, err)
	var file struct{ Body map[string]json.RawMessage }
	must.Succeed(b.t, json.Unmarshal(data, &file))
	delete(file.Body, "segments")
	body, err := json.Marshal(file.Body)
	must.Succeed(b.t, err)
	sum := crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))
	must.Succeed(b.t, vfs.WriteFileAtomic(dir, name, fmt.Appendf(nil, `{"version":1,"checksum":"%08x","body":%s}`, sum, body)))
}

func TestTakeoverWithProgressOutlastsItsTimeout(t *testing.T) {
	const segments = 400
	bubble(t, ownership.Options{}, func(b *bench) {
		topic := &catalog.Topic{Name: "t", ID: uuid.New(), Partitions: 1, Effective: b.effective(map[string]string{"retention.ms": "-1"})}
		must.Succeed(t, topicdir.Create(b.t.Context(), b.volume, dirs(topic), 0, 0))
		earlier := b.steal(topic, 0)
		config := earlier.Config()
		config.SegmentBytes = 1
		earlier.SetConfig(config)
		for range segments {
			must.Succeed(t, write(t, earlier))
		}
		must.Succeed(t, earlier.Handover(b.t.Context()))
		b.dropSegmentTable(topic, earlier.Epoch())
		b.onFile(func(op vfs.Op) error {
			if op.Kind == vfs.OpStat && op.After {
				time.Sleep(time.Second)
			}
			return nil
		})
		b.catalog.Update([]*catalog.Topic{topic}, nil)

		time.Sleep(5 * time.Minute)
		synctest.Wait()
		if h := b.Health(); h.Stalled || len(h.Measuring) != 1 || h.Measuring[0].Total != segments || h.Measuring[0].Measured < 290 {
			t.Errorf("after five minutes: %+v", h)
		}
		if p := b.led(topic, 0); p.Epoch() != earlier.Epoch()+1 || p.Offsets().LogEnd != segments {
			t.Errorf("epoch %d with %+v", p.Epoch(), p.Offsets())
		}
		b.onFile(func(vfs.Op) error { return nil })
		time.Sleep(time.Minute)
	})
}
