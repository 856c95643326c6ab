package api

import (
	"context"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/producerstats"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// validate checks one batch. Decompressing every batch would multiply the broker's CPU time, but a
// faulty client library usually gets all of its batches wrong. So the records of a connection's
// first compressed batch are checked, and those of every batch after a refusal or a correction.
// batch.Validate checks further ones for their timestamps, or for the topic's settings.
func (c *produceCall) validate(ctx context.Context, pending *pendingAppend) (batch.Batch, error) {
	if c.sender == nil {
		c.sender = c.handlers.senders.of(c.conn)
	}
	sender := c.sender
	records := pending.sent.Records
	rules := pending.topic.Effective.Rules(c.request.Version, c.handlers.Now())
	rules.AlwaysDecompress = rules.AlwaysDecompress || !sender.sampled || sender.faulty
	var header [batch.HeaderSize]byte
	copy(header[:], records) // a correction changes it in place
	valid, err := c.handlers.decodes.validate(ctx, records, rules, c.handlers.DecodeCounters)
	switch sent := batch.Batch(header[:]); {
	case err != nil:
		sender.faulty = true
	case sent[magicAt] != batchMagic: // the older formats are always decoded
	case corrected(sent, valid):
		sender.faulty = true
	case sent.Compression() != batch.None:
		sender.sampled = true
	}
	return valid, err
}

// corrected reports whether validation has changed a batch, other than to the topic's codec.
func corrected(sent, valid batch.Batch) bool {
	return valid.MaxTimestamp() != sent.MaxTimestamp() || valid.Compression() == sent.Compression() && valid.CRC() != sent.CRC()
}

// sender is what validation has found in a connection's batches. Only its reader uses it,
// except for meter.
type sender struct {
	sampled bool // the records of a compressed batch were checked
	faulty  bool // a batch was refused or corrected

	meter producerstats.Meter // only the connection's writer uses it
}

type senders struct {
	byConn sync.Map // of *protocol.Conn to *sender
}

func (s *senders) of(conn *protocol.Conn) *sender {
	if known, found := s.byConn.Load(conn); found {
		return known.(*sender)
	}
	added := &sender{}
	s.byConn.Store(conn, added)
	conn.OnClose(func() { s.byConn.Delete(conn) })
	return added
}
