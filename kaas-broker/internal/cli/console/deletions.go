package console

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// errRecreated means that the topic's name now belongs to another topic, which the client would
// never read.
var errRecreated = errors.New("was deleted and created again")

// deletions warns of records that retention or DeleteRecords has removed before they were read. It
// is a kgo.Logger, because the client skips to the new start offset without an error or a hook.
type deletions struct {
	ctx         context.Context // ends its requests
	consumption *Consumption
	client      *kadm.Client
	ends        *ends

	mu       sync.Mutex
	reported map[int32]int64 // the start offset in each partition's last warning
}

func (*deletions) Level() kgo.LogLevel { return kgo.LogLevelInfo }

func (d *deletions) Log(_ kgo.LogLevel, message string, fields ...any) {
	if !strings.HasPrefix(message, "received OFFSET_OUT_OF_RANGE") {
		return
	}
	named := map[any]any{}
	for i := 0; i+1 < len(fields); i += 2 {
		named[fields[i]] = fields[i+1]
	}
	partition, _ := named["partition"].(int32)
	if offset, found := named["prior_offset"].(int64); found {
		d.check(partition, offset)
	}
}

// check warns if the partition now begins after the next offset to read.
func (d *deletions) check(partition int32, next int64) {
	c := d.consumption
	ctx, cancel := context.WithTimeout(d.ctx, answerTime)
	defer cancel()
	listed, _ := d.client.ListStartOffsets(ctx, c.Topic)
	start, found := listed.Lookup(c.Topic, partition)

	d.mu.Lock()
	defer d.mu.Unlock()
	switch next = max(next, d.reported[partition]); {
	case d.ctx.Err() != nil, d.ends != nil && next >= d.ends.spans[partition].end:
	case !found || start.Err != nil:
		c.warnOfSkippedf("partition %d: the records from offset %d on may have been deleted before they were read", partition, next)
	case start.Offset > next:
		d.reported[partition] = start.Offset
		c.warnOfSkippedf("partition %d: offsets %d to %d were deleted before they were read", partition, next, start.Offset-1)
	}
}

// awaitTopic finds out why no records come. The client retries in silence when the topic or its
// brokers are gone.
func (r *reader) awaitTopic(ctx context.Context) error {
	found := r.scout.look(ctx, false)
	if found == nil {
		return nil
	}
	if found.missing {
		r.consumption.warnOfSkippedf("topic %s was deleted, with any records that were not read", r.topic)
	}
	return r.scout.await(ctx, false)
}

// isRecreated reports whether the topic has another id now. Brokers before Kafka 2.8 have no ids.
func (c *connection) isRecreated(ctx context.Context, id [16]byte) bool {
	_, answer, _ := c.ask(ctx, c.topic, false)
	return answer != nil && len(answer.Topics) == 1 && differ(id, answer.Topics[0].TopicID)
}

func differ(a, b [16]byte) bool { return a != b && a != [16]byte{} && b != [16]byte{} }
