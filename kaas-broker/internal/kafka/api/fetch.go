package api

// Fetch, key 1, v0-v18.
//
// Requests are pipelined, but each one runs when its response is due, so sessions and long polls
// keep request order. A response carries sections of files, not copies. Records are decoded only
// for down-conversion to v0-v3.
//
// A long poll waits on watermarks. A log error other than damage ends it at once; an unknown
// partition neither ends nor prolongs it. Before an empty response, the leader checks that it has not
// been replaced, or a fenced leader would return nothing forever. OFFSET_OUT_OF_RANGE, a diverging
// epoch and other refusals need a check that began after the request arrived. A partition whose
// check hangs for 2 s, or for 0.5 s beside records, gets NOT_LEADER_OR_FOLLOWER.
//
// A partition that this broker is taking over holds a response without records for up to 3 s. An
// incremental response with records leaves it out, and a full one waits for it for up to 0.5 s.
//
// Records that must come from a file server are loaded for all partitions at once. The response waits
// for them only briefly if it has other records; the rest are ready for the next request.
//
// Records of the remote store are downloaded in the background, for all partitions at once, and never
// delay other records. A failed download gives KAFKA_STORAGE_ERROR at the end of the long poll.
//
// A client over its quota gets an empty response at once. Its session takes the changes of the
// request, but keeps what it last reported. Otherwise the response is sent even if it exceeds the
// quota, or a batch larger than the quota would never arrive.
//
// A broker that is short of CPU or memory responds without records to a request that has queued for
// 10 s, and ends the wait of one whose memory others need.
//
// Deviations:
//   - A partition that has reached partition_max_bytes ends the wait, even below min_bytes (Kafka
//     waits).
//   - Damage is answered after 250 ms, within max_wait_ms (Kafka: at once). It lasts until a
//     repair, and a client that retries would do so in a tight loop.
//   - From v13, a deleted topic gets UNKNOWN_TOPIC_ID also in a session (Kafka:
//     UNKNOWN_TOPIC_OR_PARTITION), because a session keeps only its ID. Both make a client refresh
//     its metadata.
//   - After another broker has failed, a consumer gets a retriable error once, for one partition,
//     so that it refreshes its metadata (Kafka: no error). Java and librdkafka 2.11.1 or later get
//     REPLICA_NOT_AVAILABLE, and franz-go LEADER_NOT_AVAILABLE.
//   - For @platformatic/kafka, a full response omits the partitions that have moved or are being
//     taken over, and then waits at most 0.5 s (Kafka: NOT_LEADER_OR_FOLLOWER).
//   - A session of eight or more partitions reports a new log start or ACL of an idle partition up
//     to a second later, unless the response has no records.
//   - OFFSET_OUT_OF_RANGE comes with the real log start and high watermark (Kafka 3.7: -1).
//   - Replica ids and racks are ignored, as are a follower's directory id (v17) and high watermark
//     (v18). There are no followers, so clients always read from the leader.
//   - A topic that is deleted and recreated during a session gets UNKNOWN_TOPIC_ID (Kafka 3.7 may
//     return INCONSISTENT_TOPIC_ID).

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/fetchsession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Versions from which Fetch is different.
const (
	fetchWithMagic1    int16 = 2  // clients understand messages with timestamps
	fetchWithLimit     int16 = 3  // max_bytes, and the first batch comes whole
	fetchWithV2        int16 = 4  // clients understand v2 batches
	fetchWithSessions  int16 = 7  // KIP-227
	fetchWithEpoch     int16 = 9  // the leader epoch that the client believes to be current (KIP-320)
	fetchWithZstd      int16 = 10 // KIP-110
	fetchWithLastEpoch int16 = 12 // the epoch of the client's last record (KIP-595)
	fetchByID          int16 = 13 // topics have ids instead of names (KIP-516)
	fetchWithLeader    int16 = 16 // current leader and node endpoints (KIP-951)
)

// fetchCall is one Fetch request.
type fetchCall struct {
	handlers *Handlers
	asked    *protocol.Request
	conn     *protocol.Conn
	request  *kmsg.FetchRequest
	session  *fetchsession.Fetch
	rows     []fetchRow  // one for each wanted partition
	pooled   *[]fetchRow // returns them to fetchRows
	maxBytes int
	minBytes int

	omitsMoved bool // see omits

	poll     longPoll
	snapshot *catalog.Snapshot // of the last pass; nil before the first
	pinned   int64             // bytes of the remote cache that the rows' sections pin
	parked   int               // partitions of the session that have no row
	records  bool              // a row has some

	// For converted records, in bytes: those of this pass so far, and their reserved memory.
	taken   int
	charged int64

	one fetchBuffer
}

// fetchRows pools zeroed rows. They would be most of the garbage that a wide fetch leaves.
var fetchRows = sync.Pool{New: func() any { return new([]fetchRow) }}

// fetchBuffer is preallocated memory for the response of one partition.
type fetchBuffer struct {
	answer     kmsg.FetchResponse
	topics     [1]kmsg.FetchResponseTopic
	partitions [1]kmsg.FetchResponseTopicPartition
	sections   [1]protocol.Section
	byTopic    [1][]protocol.Section
}

func (h *Handlers) fetch(_ context.Context, r *protocol.Request, request *kmsg.FetchRequest) protocol.FinishFunc {
	call := &fetchCall{handlers: h, asked: r, conn: r.Conn, request: request, maxBytes: h.Config.Fetch.MaxBytes}
	return call.finish
}

func (c *fetchCall) finish(ctx context.Context) (protocol.Reply, error) {
	if level := c.request.IsolationLevel; level != readUncommitted && level != readCommitted {
		return c.refuseEach(kerr.UnknownServerError), nil
	}
	if c.asked.Overdue() {
		return c.postpone(time.Millisecond), nil
	}
	if h := c.handlers; h.FetchQuota != nil {
		allowance, wait := h.FetchQuota.Allowance(c.asked)
		if wait > 0 {
			return c.postpone(wait), nil
		}
		c.maxBytes = min(c.maxBytes, allowance)
	}
	if err := c.begin(); err != nil {
		return c.refuse(err), nil
	}
	defer c.release() // what the reply took over is not released
	c.poll.run(ctx, len(c.rows), c.pass, c.claims)
	if ctx.Err() != nil {
		return protocol.Reply{}, context.Cause(ctx)
	}
	c.failTakeovers()
	c.announceFailover()
	c.conclude(ctx)
	return c.reply(), nil
}

// failTakeovers gives the partitions that are being taken over their error, unless the response can
// leave them out. Clients would read a partition without an error as having the high watermark -1.
func (c *fetchCall) failTakeovers() {
	for i := range c.rows {
		if row := &c.rows[i]; row.takeover != nil && !c.session.Incremental() {
			row.recordError(row.takeover, nil)
		}
	}
}

// begin determines from the request and its session which partitions to read.
func (c *fetchCall) begin() error {
	var err error
	c.session, err = c.handlers.sessions.Begin(sessionRequest(c.request))
	if err != nil {
		return err
	}
	if c.request.Version >= fetchWithLimit {
		c.maxBytes = min(c.maxBytes, max(int(c.request.MaxBytes), 0))
	}
	if c.request.Version < fetchWithV2 {
		// Half leaves room for a first batch above the limit, and for other requests.
		c.maxBytes = int(min(int64(c.maxBytes), c.asked.MaxCharge()/convertedCopies/2))
	}
	c.omitsMoved = !c.session.Incremental() && isFullFetchOfPlatformatic(c.conn, c.request)
	c.minBytes = min(int(c.request.MinBytes), c.maxBytes)
	// The time in the queue counts as waiting, which spares an overloaded broker the watches.
	maxWait := max(time.Duration(c.request.MaxWaitMillis)*time.Millisecond-c.asked.Queued(), 0)
	c.poll = c.handlers.newLongPoll(c.asked, c.maxBytes, maxWait)
	c.poll.woken = c.session.Woken()
	c.poll.unparkAll = c.unparkAll
	c.pooled = fetchRows.Get().(*[]fetchRow)
	c.rows = *c.pooled
	c.unpark(false)
	return nil
}

// claims is a claimsFunc.
func (c *fetchCall) claims(check claimCheck) {
	for i := range c.rows {
		row := &c.rows[i]
		if row.partition == nil {
			continue
		}
		if err := check(row.partition, row.answer()); err != nil {
			row.fail(err)
		}
	}
}

func (c *fetchCall) release() {
	for i := range c.rows {
		c.rows[i].release()
	}
	clear(c.rows)
	*c.pooled = c.rows[:0]
	c.rows = nil
	fetchRows.Put(c.pooled)
}
