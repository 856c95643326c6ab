package damage

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// segmentBytes counts what the segments of a topic hold.
func (i image) segmentBytes(topic string) (size int) {
	for _, name := range i.matching(volume + topic + `/.*\.log`) {
		size += written(i[name])
	}
	return size
}

func TestKillDiscardsOnlyBufferedRecordsFromSegments(t *testing.T) {
	harness.NeedKaas(t)
	for name, c := range map[string]struct {
		acks     int16
		settings []string
		buffered bool
	}{
		"acks=all":  {acks: -1, buffered: true},
		"acks=1":    {acks: 1, buffered: true},
		"no buffer": {acks: -1, settings: []string{"kaas.journal.buffer.bytes=0"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				defer time.Sleep(time.Minute)
				disks := map[string]*faultfs.Crash{dataVolume: faultfs.NewCrash(0), bulkVolume: faultfs.NewCrash(0)}
				r, err := start(volumes{dataVolume: disks[dataVolume], bulkVolume: disks[bulkVolume]}, &warnings{},
					slices.Concat(c.settings, []string{"kaas.commit.interval.ms=1"})...)
				must.Succeed(t, err)
				defer r.stop()
				w := &workload{running: r, history: &history{}, t: t}
				w.createTopic(clicks, nil)
				time.Sleep(time.Second)
				sender := w.producer(nil)
				sender.acks = c.acks
				_, err = w.produce(clicks, sender, "key", recordSize)
				must.Succeed(t, err)
				if size := survivors(t, disks, faultfs.SurviveAll).segmentBytes(clicks); (size < recordSize) != c.buffered {
					t.Errorf("the segment has %d bytes", size)
				}
			})
		})
	}
}
