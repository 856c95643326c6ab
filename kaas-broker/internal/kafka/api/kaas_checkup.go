package api

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/producerstats"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// answerCheckup serves the tagged field of `kaas doctor`, if the request has one.
func (h *Handlers) answerCheckup(ctx context.Context, r *protocol.Request, request, response *kmsg.Tags) error {
	query, found, err := adminapi.Get[adminapi.CheckupQuery](request)
	switch {
	case !found || h.Checkup == nil:
		return nil
	case !h.mayCluster(r.Conn, auth.DescribeConfigs), query.Diagnostics && !h.mayCluster(r.Conn, auth.Alter):
		err = kerr.ClusterAuthorizationFailed
	case err != nil:
		err = refuse(kerr.InvalidRequest, "malformed request for a checkup: %v", err)
	}
	if err != nil {
		adminapi.Put(response, adminapi.Checkup{Outcome: outcomeOf(err)})
		return nil
	}
	c := h.Checkup(ctx, query)
	if !query.OnlyVolumes {
		c.Producers = h.producers.List()
	}
	for _, p := range c.Producers {
		if p.Trait == adminapi.Writes && !h.HasQuota(p.Principal, p.ClientID) {
			p.Trait = adminapi.NoQuota
			c.Producers = append(c.Producers, p)
		}
	}
	for i := range c.Producers {
		if p := &c.Producers[i]; !h.seesTopic(r.Conn, p.Topic) {
			p.Principal, p.ClientID, p.Topic = "", "", ""
		}
	}
	for i, name := range c.Unsynced.Topics {
		if !h.seesTopic(r.Conn, name) {
			c.Unsynced.Topics[i] = ""
		}
	}
	if d := c.Diagnostics; d != nil {
		if err := countAnswer(ctx, r, len(d.Metrics)+len(d.Goroutines)); err != nil {
			return err
		}
	}
	adminapi.Put(response, c)
	return nil
}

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
