package throttle

import (
	"math"
	"net/netip"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/quota"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/memo"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The keys of the requests for which there is more than the quota of time.
const (
	keyProduce          int16 = 0
	keyFetch            int16 = 1
	keyMetadata         int16 = 3
	keyCreateTopics     int16 = 19
	keyDeleteTopics     int16 = 20
	keyDescribeConfigs  int16 = 32 // carries clones and restores
	keyCreatePartitions int16 = 37
	keyShareFetch       int16 = 78
	keyStreamsHeartbeat int16 = 88
)

const (
	// maxRequestThrottle is how long a client waits at most because it has kept processors busy, as
	// in Kafka: heartbeats must get through.
	maxRequestThrottle = time.Second
	// maxHold is after what time the first request on a new connection is served, once in so long,
	// though its user still has to wait. Most clients give up after 30 s: of a user who is always
	// in debt no new client would ever get in.
	maxHold = 20 * time.Second
)

// Throttle counts for one broker. Make it with New. It is safe for concurrent use.
type Throttle struct {
	meters *quota.Meters
	totals totals

	applied memo.Identity[auth.Quota]
}

// New returns a Throttle without any quota. A nil clock is time.Now.
func New(now func() time.Time) *Throttle {
	if now == nil {
		now = time.Now
	}
	return &Throttle{meters: quota.New(now), totals: totals{now: now, rows: make(map[Throttled]*totalRow)}}
}

// Apply takes over the quotas of a policy. Calls must not overlap.
func (t *Throttle) Apply(p *policy.Policy) {
	if quotas := memo.IdentityOf(p.Quotas); quotas != t.applied {
		t.applied = quotas
		t.meters.Apply(p.Quotas)
	}
}

// Totals lists who was throttled, and for how long in all.
func (t *Throttle) Totals() map[Throttled]time.Duration { return t.totals.all() }

// Allowance is how many bytes of records the answer to a Fetch request may have, and how long the
// client has to wait if it gets none.
func (t *Throttle) Allowance(r *protocol.Request) (bytes int, wait time.Duration) {
	if !t.meters.Limited() {
		return math.MaxInt, 0
	}
	client := clientOf(r)
	if wait := t.meters.Use(quota.Fetch, client, 0); wait > 0 {
		return 0, wait
	}
	window, limited := t.meters.Window(quota.Fetch, client)
	if !limited || window > math.MaxInt32 {
		return math.MaxInt, 0
	}
	return int(window), 0
}

// LimitsProducer reports whether a producer_byte_rate applies to a client.
func (t *Throttle) LimitsProducer(principal, clientID string) bool {
	_, limited := t.meters.Window(quota.Produce, client(&auth.Subject{Principal: principal}, &clientID))
	return limited
}

// Connect implements protocol.Quotas.
func (t *Throttle) Connect(address netip.Addr) bool { return t.meters.Connect(address) }

// Hold implements protocol.Quotas. Only quotas of users count here: a client can give itself
// another id whenever it likes.
func (t *Throttle) Hold(c *protocol.Conn, key int16) time.Duration {
	if !t.meters.Limited() {
		return 0
	}
	kind := quota.Work
	switch key {
	case keyProduce:
		kind = quota.Produce
	case keyCreateTopics, keyDeleteTopics, keyCreatePartitions:
		kind = quota.Mutations
	}
	client := quota.Client{User: userOf(c.Subject())}
	wait := min(t.meters.Use(quota.Work, client, 0), maxRequestThrottle)
	if kind != quota.Work {
		wait = max(wait, t.meters.Hold(kind, client, maxHold))
	}
	return wait
}

// Refused implements protocol.Quotas. An unreadable request counts as produced, whatever it claims
// to be: it has used the same resources.
func (t *Throttle) Refused(c *protocol.Conn, header codec.RequestHeader, size int) {
	if t.meters.Limited() {
		t.meters.Use(quota.Produce, client(c.Subject(), header.ClientID), float64(size))
	}
}

func clientOf(r *protocol.Request) quota.Client { return client(r.Conn.Subject(), r.Header.ClientID) }

// client names who asks. A client that gives itself no id is one with an empty id, which default
// quotas hold for, too.
func client(s *auth.Subject, id *string) quota.Client {
	c := quota.Client{User: userOf(s)}
	if id != nil {
		c.ID = *id
	}
	return c
}

// userOf is the name in quotas: that of the principal without its type, as in Kafka.
func userOf(s *auth.Subject) string {
	_, name, typed := strings.Cut(s.Principal, ":")
	if !typed {
		return s.Principal
	}
	return name
}
