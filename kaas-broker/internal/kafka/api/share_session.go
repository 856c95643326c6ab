package api

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/sharesession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// acknowledgeTimeout is below the 5 s beyond its maximum wait after which franz-go disconnects.
const acknowledgeTimeout = 4 * time.Second

// shareCall is what ShareFetch and ShareAcknowledge have in common.
type shareCall struct {
	handlers  *Handlers
	conn      *protocol.Conn
	key       sharesession.Key
	session   *sharesession.Session
	rows      map[sharesession.Partition]*shareRow
	order     []sharesession.Partition // the keys of rows
	endpoints []kmsg.ShareFetchResponseNodeEndpoint
}

// shareRow is one partition of the response.
type shareRow struct {
	batches  []sharepartition.Batch
	log      *storage.Partition // that the batches were sent to; nil if it was not found
	ticket   sharepartition.Ticket
	ackErr   error
	records  *sharepartition.Records
	fetchErr error
}

// beginShareCall checks what precedes the session. partitions is how many the request names.
func (h *Handlers) beginShareCall(conn *protocol.Conn, group, member *string, partitions int) (*shareCall, error) {
	if group == nil {
		return nil, refuse(kerr.InvalidRequest, "the group id is missing")
	}
	if err := h.mayGroup(conn, auth.Read, *group); err != nil {
		return nil, err
	}
	if !isShareMemberID(textOf(member)) {
		return nil, refuse(kerr.InvalidRequest, "the member id must have 1 to 36 characters")
	}
	if partitions > sharepartition.MaxLoaded {
		return nil, refuse(kerr.InvalidRequest, "a request may name at most %d partitions", sharepartition.MaxLoaded)
	}
	key := sharesession.Key{Group: *group, Member: *member}
	return &shareCall{handlers: h, conn: conn, key: key, rows: map[sharesession.Partition]*shareRow{}}, nil
}

// row returns a partition's row, and adds it to the response if necessary.
func (c *shareCall) row(id sharesession.Partition) *shareRow {
	if c.rows[id] == nil {
		c.rows[id], c.order = &shareRow{}, append(c.order, id)
	}
	return c.rows[id]
}

// source finds a partition that the client may read and this broker leads.
func (c *shareCall) source(snapshot *catalog.Snapshot, id sharesession.Partition) (sharepartition.Source, error) {
	topic, known := snapshot.ByID(id.TopicID)
	if !known {
		return sharepartition.Source{}, kerr.UnknownTopicID
	}
	if !c.handlers.mayTopic(c.conn, auth.Read, topic.Name) {
		return sharepartition.Source{}, kerr.TopicAuthorizationFailed
	}
	log, err := c.handlers.partition(topic, id.Index)
	name := share.Partition{Topic: topic.Name, TopicID: topic.ID, Partition: id.Index}
	return sharepartition.Source{Group: c.key.Group, Partition: name, Log: log}, err
}

// acknowledge applies the request's acknowledgements, closes the session after its final request,
// and waits until they are durable.
func (c *shareCall) acknowledge(ctx context.Context, epoch int32, renews bool) (timedOut bool) {
	h, began := c.handlers, time.Now()
	snapshot := h.Catalog.Snapshot()
	for _, id := range c.order {
		row := c.rows[id]
		if len(row.batches) == 0 {
			continue
		}
		source, err := c.source(snapshot, id)
		row.log = source.Log
		row.ackErr = cmp.Or(sharepartition.Validate(row.batches, renews), err)
		if row.ackErr == nil {
			row.ticket, row.ackErr = h.SharePartitions.Acknowledge(source, c.key.Member, row.batches)
		}
	}
	if epoch == sharesession.FinalEpoch {
		h.ShareSessions.Close(c.session)
	}
	deadline := began.Add(acknowledgeTimeout)
	confirmRefusals(ctx, began, deadline, c.acknowledgementClaims)
	defer worktime.Pause(ctx)()
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	for _, id := range c.order {
		if row := c.rows[id]; row.ackErr == nil {
			row.ackErr = row.ticket.Wait(ctx)
			timedOut = timedOut || errors.Is(row.ackErr, context.DeadlineExceeded)
		}
	}
	return timedOut
}

// acknowledgementClaims is a claimsFunc.
func (c *shareCall) acknowledgementClaims(check claimCheck) {
	for _, id := range c.order {
		row := c.rows[id]
		if row.log == nil {
			continue
		}
		if err := check(row.log, row.ackErr); err != nil {
			row.ackErr = err
		}
	}
}

// leader names the leader to a client that has asked the wrong broker (KIP-951).
func (c *shareCall) leader(id sharesession.Partition, codes ...int16) (leader kmsg.ShareFetchResponseTopicPartitionCurrentLeader) {
	if !slices.ContainsFunc(codes, wrongLeader) {
		return leader
	}
	leader.LeaderID, leader.LeaderEpoch = -1, -1
	topic, known := c.handlers.Catalog.Snapshot().ByID(id.TopicID)
	if !known {
		return leader
	}
	if hint, known := c.handlers.leaderHint(c.conn.Listener(), topic, id.Index); known {
		leader.LeaderID, leader.LeaderEpoch = hint.leader.NodeID, hint.epoch
		if !slices.ContainsFunc(c.endpoints, func(e kmsg.ShareFetchResponseNodeEndpoint) bool { return e.NodeID == leader.LeaderID }) {
			c.endpoints = append(c.endpoints, kmsg.ShareFetchResponseNodeEndpoint(hint.leader))
		}
	}
	return leader
}

func (c *shareCall) lockMillis() int32 {
	return int32(c.handlers.SharePartitions.LockDuration(c.key.Group).Milliseconds())
}

// shareSessionError returns the code and message of an error, which may be nil. Details of the
// broker's storage are left out.
func shareSessionError(err error) (code int16, message *string) {
	switch code = codeOf(err); code {
	case kerr.InvalidRequest.Code, kerr.InvalidRecordState.Code, kerr.ShareSessionLimitReached.Code:
		return code, messageOf(err)
	}
	return code, nil
}
