package api

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/producerstats"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// Producers lists what this broker has observed of producers.
func (h *Handlers) Producers() []adminapi.Producer { return h.producers.List() }

// noteBatch keeps the largest batch of the request. It precedes validation, which may change the
// batch's size and timestamps.
func (c *produceCall) noteBatch(pending *pendingAppend) {
	if c.meter == nil {
		c.meter = c.handlers.meters.of(c.conn)
	}
	records := pending.sent.Records
	if len(records) <= c.stats.Largest.Bytes {
		return
	}
	b := producerstats.Batch{
		Topic: pending.topic.Name, Bytes: len(records), MaxBytes: pending.topic.Effective.MaxMessageBytes, Idempotent: isIdempotent(records),
	}
	if len(records) >= batch.HeaderSize && records[magicAt] == 2 {
		b.MaxTimestamp = batch.Batch(records).MaxTimestamp()
	}
	c.stats.Largest = b
}

// measure counts a request whose appends have all succeeded. It runs on the connection's writer.
func (c *produceCall) measure() {
	if c.failed || c.meter == nil {
		return
	}
	c.stats.Principal, c.stats.ClientID = c.conn.Principal(), c.conn.ClientID()
	c.stats.Acknowledged = c.request.Acks != acksNone
	c.stats.Answered = time.Now()
	c.meter.Add(&c.handlers.producers, &c.stats)
}
