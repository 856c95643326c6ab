package observe

import (
	"fmt"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// A timestamp is a problem if it is further ahead than its topic allows, within these bounds. The
// lower one tolerates wrong clocks. The upper one finds a wrong unit in a topic without a limit.
const (
	minFutureTolerance = 24 * time.Hour
	maxFutureTolerance = 365 * 24 * time.Hour
)

// timestampProblems lists the partitions whose cleanup cannot pass a record from the future.
func (b *Broker) timestampProblems(troubled []ownership.Leading) (f findings) {
	topics := b.Catalog.Snapshot()
	now := time.Now().UnixMilli()
	for _, led := range troubled {
		t, exists := topics.ByID(led.TopicID)
		if !exists || !cleansByTime(t) {
			continue
		}
		tolerance := min(max(t.Effective.TimestampAfterMaxMs, minFutureTolerance.Milliseconds()), maxFutureTolerance.Milliseconds())
		if timestamp, end, found := led.Partition.FirstSegmentAfter(now + tolerance); found {
			f.topicf(declare.FutureTimestamp, t.Name, "partition %s-%d has a record with the future timestamp %d, which %s",
				t.Name, led.Index, timestamp, futureAdvice(t, led.Index, end))
		}
	}
	return f.abridged()
}

// cleansByTime is false for a topic that follows a mirror, whose source decides what is deleted.
func cleansByTime(t *catalog.Topic) bool {
	e := t.Effective
	return !t.Mirror.Follows() && (e.Compact || (e.Delete && e.RetentionAge >= 0))
}

func futureAdvice(t *catalog.Topic, partition int32, end int64) string {
	const producer = "Make its producer send milliseconds"
	if !t.Effective.Delete {
		return "can delay compaction for good. " + producer + ", and write that record's key again, with min.compaction.lag.ms=0."
	}
	name := t.Name
	if strings.HasPrefix(name, "-") {
		name = "-- " + name
	}
	return fmt.Sprintf(`retention.ms cannot pass. %s. Once the records before offset %d may go, run `+
		`"kaas topics delete-records --partition %d --before %[2]d %[4]s".`, producer, end, partition, name)
}
