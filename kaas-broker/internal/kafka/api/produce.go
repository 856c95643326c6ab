package api

// Produce, key 0, v0-v13.
//
// Requests are pipelined: batches are appended when the request is read, and awaited when its
// response is due. Each partition succeeds or fails by itself.
//
// acks=-1 and acks=1 both wait until the batch is durable and the leader's claim is confirmed.
// acks=0 has no response: any error closes the connection, so that the client refreshes its
// metadata. timeout_ms bounds the wait, not the append: a batch that was not acknowledged in
// time may still be in the log. A refusal waits for a claim check, because a replaced leader has
// outdated producer state. The first batch of a transaction in a partition is accepted once the
// coordinator confirms that the partition is part of it (KIP-890).
//
// v12 and v13 add the partition to the transaction
// themselves, whatever transaction.partition.verification.enable says. v13 names topics by ID
// (KIP-516): an unknown ID, or that of a topic that was deleted and recreated, gets
// UNKNOWN_TOPIC_ID.
//
// Deviations:
//   - A request waits up to 3 s for a partition that this broker is taking over.
//   - A mirror topic gets POLICY_VIOLATION, and NOT_ENOUGH_REPLICAS during its promotion.
//   - The topics of a team that has reached its byte limit get KAFKA_STORAGE_ERROR.
//   - A batch with the sequence numbers of other records, or of an ended transaction, gets
//     OUT_OF_ORDER_SEQUENCE_NUMBER (Kafka acknowledges it as a duplicate).
//   - A sequence above 0 from a producer that the partition does not know gets NOT_ENOUGH_REPLICAS,
//     and is stored when it is retried (Kafka stores it at once, even ahead of an earlier batch).
//   - Null records, an unknown codec or undecodable records get INVALID_RECORD or CORRUPT_MESSAGE
//     (Kafka 3.7: UNKNOWN_SERVER_ERROR).
//   - A timeout of 0 or less counts as one second, because Kafka with one replica completes such
//     requests too.
//   - A batch with another epoch than the producer's open transaction is verified as well (Kafka
//     accepts it).
//   - Below v12, a transactional batch is dropped if its connection has closed.
//   - A compressed batch has at most 19 million records (INVALID_RECORD), and at most 128 MiB of
//     them, or less if memory is small (MESSAGE_TOO_LARGE).
//   - A compressed stream that librdkafka cannot read gets INVALID_RECORD, even if Java can.

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/producerstats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// The values of acks.
const (
	acksAll    int16 = -1
	acksNone   int16 = 0
	acksLeader int16 = 1
)

// Versions from which Produce is different.
const (
	produceWithRecordErrors int16 = 8  // bad records, and why (KIP-467)
	produceWithLeader       int16 = 10 // current leader and node endpoints (KIP-951)
	produceByID             int16 = 13 // topics have IDs instead of names (KIP-516)
)

// leastTimeout replaces a timeout of 0 or less.
const leastTimeout = time.Second

// produceCall is one Produce request between its appends and its answer.
type produceCall struct {
	handlers *Handlers
	conn     *protocol.Conn
	request  *kmsg.ProduceRequest
	appends  []pendingAppend // one for each row of the answer
	deadline time.Time
	meter    *producerstats.Meter // nil until a batch is noted
	stats    producerstats.Request

	transactional bool // a batch claims to belong to a transaction
	bytesInUse    bool // an append may still read the request's bytes
	failed        bool // a partition has an error

	response kmsg.ProduceResponse
	// Preallocated for the response to a request with one partition.
	row     [1]kmsg.ProduceResponseTopicPartition
	pending [1]pendingAppend
}

// pendingAppend is the append of a request to one partition.
type pendingAppend struct {
	sent  *kmsg.ProduceRequestTopicPartition
	row   *kmsg.ProduceResponseTopicPartition
	topic *catalog.Topic // nil if it is unknown, or the client is not authorized
	// partition is looked up only once, because a verification is not valid for the next
	// leadership. It is nil if the partition is not writable.
	partition    *storage.Partition
	verification *storage.Verification // nil when nothing had to be verified
	ticket       storage.Ticket
	err          error // why it was not appended
}

func (h *Handlers) produce(ctx context.Context, r *protocol.Request, request *kmsg.ProduceRequest) protocol.FinishFunc {
	call := &produceCall{handlers: h, conn: r.Conn, request: request}
	call.stats.Received = r.Received
	call.stats.Bytes = r.Size
	call.response.Default()
	call.response.SetVersion(request.Version)
	timeout := time.Duration(request.TimeoutMillis) * time.Millisecond
	if timeout <= 0 {
		timeout = leastTimeout
	}
	call.deadline = time.Now().Add(timeout)
	call.find()
	call.awaitTakeovers(ctx, r.Received, timeout)
	call.describe(ctx)
	if call.transactional {
		if err := call.verify(ctx, r); err != nil {
			call.refuse(err)
		}
	}
	call.appendAll(ctx)
	return call.finish
}

// find lists the appends and looks up their partitions. Rows are allocated beforehand, because
// pending appends point to them.
func (c *produceCall) find() {
	count := 0
	for t := range c.request.Topics {
		count += len(c.request.Topics[t].Partitions)
	}
	rows := c.row[:0]
	c.appends = c.pending[:0]
	if count > 1 {
		rows = make([]kmsg.ProduceResponseTopicPartition, 0, count)
		c.appends = make([]pendingAppend, 0, count)
	}
	c.response.Topics = make([]kmsg.ProduceResponseTopic, 0, len(c.request.Topics))
	snapshot := c.handlers.Catalog.Snapshot()
	c.nameTopics(snapshot)
	last := lastMentions(c.request, count)
	for t := range c.request.Topics {
		wanted := &c.request.Topics[t]
		topic, err := c.topic(snapshot, wanted)
		first := len(rows)
		for i := range wanted.Partitions {
			sent := &wanted.Partitions[i]
			c.transactional = c.transactional || isTransactional(sent.Records)
			if last.repeated(wanted, sent) {
				continue
			}
			rows = append(rows, newProduceRow(sent.Partition))
			pending := pendingAppend{sent: sent, row: &rows[len(rows)-1], topic: topic, err: err}
			if err == nil {
				partition, err := c.writable(topic, sent.Partition)
				pending.found(partition, err, c.handlers.Limits)
			}
			c.appends = append(c.appends, pending)
		}
		if len(rows) > first {
			c.response.Topics = append(c.response.Topics, kmsg.ProduceResponseTopic{
				Topic: wanted.Topic, TopicID: wanted.TopicID, Partitions: rows[first:len(rows):len(rows)],
			})
		}
	}
}

// nameTopics fills in the names of the topics that the request gives by ID, because ACLs and traces
// use names. The name of an unknown ID stays empty.
func (c *produceCall) nameTopics(snapshot *catalog.Snapshot) {
	if c.request.Version < produceByID {
		return
	}
	for t := range c.request.Topics {
		wanted := &c.request.Topics[t]
		if topic, known := snapshot.ByID(wanted.TopicID); known {
			wanted.Topic = topic.Name
		}
	}
}

// topic finds a topic that the client may write to, in the snapshot that nameTopics was given.
func (c *produceCall) topic(snapshot *catalog.Snapshot, wanted *kmsg.ProduceRequestTopic) (*catalog.Topic, error) {
	if c.request.Version >= produceByID && wanted.Topic == "" {
		return nil, kerr.UnknownTopicID
	}
	return c.handlers.topicFor(c.conn, snapshot, auth.Write, wanted.Topic)
}

func newProduceRow(partition int32) kmsg.ProduceResponseTopicPartition {
	row := kmsg.NewProduceResponseTopicPartition()
	row.Partition = partition
	row.BaseOffset = -1
	row.LogAppendTime = -1
	row.LogStartOffset = -1
	return row
}

// writable finds a partition if clients may write to it.
func (c *produceCall) writable(topic *catalog.Topic, index int32) (*storage.Partition, error) {
	switch {
	case !topic.HasPartition(index):
		return nil, kerr.UnknownTopicOrPartition
	case c.request.Acks < acksAll || c.request.Acks > acksLeader:
		return nil, kerr.InvalidRequiredAcks
	case topic.Internal:
		return nil, kerr.InvalidTopicException
	}
	return c.handlers.Partitions.Partition(topic, index)
}

// found records the result of looking for the partition.
func (p *pendingAppend) found(partition *storage.Partition, err error, limits *usage.Limits) {
	p.partition = partition
	p.err = err
	if err != nil {
		return
	}
	if partition.Following() {
		p.refuseFollowing()
	} else if full := limits.Check(p.topic.Name); full != nil {
		p.refuseFull(full)
	}
}

// refuse refuses the request as a whole.
func (c *produceCall) refuse(err error) {
	for i := range c.appends {
		c.appends[i].err = err
	}
}

// appendAll begins every append, or records its error.
func (c *produceCall) appendAll(ctx context.Context) {
	for i := range c.appends {
		pending := &c.appends[i]
		if pending.err == nil {
			pending.ticket, pending.err = c.appendOne(ctx, pending)
		}
		if pending.err != nil {
			c.fail(pending, pending.err)
			continue
		}
		c.bytesInUse = true
	}
}

// appendOne validates one batch and begins its append.
func (c *produceCall) appendOne(ctx context.Context, pending *pendingAppend) (storage.Ticket, error) {
	c.noteBatch(pending)
	rules := pending.topic.Effective.Rules(c.request.Version, c.handlers.Now())
	valid, err := c.handlers.Decompression.Validate(ctx, pending.sent.Records, rules, c.handlers.DecodeCounters)
	if err != nil {
		return storage.Ticket{}, err
	}
	options := storage.AppendOptions{Pipelined: !c.isFromKafkaJS(pending.sent.Records)}
	if pending.verification != nil {
		options.Verified = *pending.verification
	}
	return c.handlers.appendValid(pending, valid, options)
}

// appendValid begins the append of a batch, and counts it as traffic.
func (h *Handlers) appendValid(pending *pendingAppend, valid batch.Batch, options storage.AppendOptions) (storage.Ticket, error) {
	records, size := int64(valid.Count()), int64(len(valid)) // before the log may have the bytes used again
	ticket, err := pending.partition.Append(valid, options)
	if err == nil && !ticket.Result().Duplicate {
		h.Traffic.Of(pending.topic.Name).Append(records, size)
		h.Traffic.Load.Add(pending.topic.ID, pending.sent.Partition, size)
	}
	return ticket, err
}
