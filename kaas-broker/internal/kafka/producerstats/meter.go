package producerstats

import (
	"math"
	"math/bits"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// The protocol does not carry batch.size. A producer counts as limited by it if all of this holds
// for one window.
const (
	window = 2 * time.Second
	// On average it has most of the five requests in flight that an idempotent producer may have.
	minInFlight, maxInFlight = 3, 5.5
	// Or it always has one, as librdkafka does with idempotence. Smaller batches may be single records.
	minSerial, minSerialBytes = 0.8, 8 << 10
	// Most requests wait at least slowSync, and had waited for as long in the producer.
	slowSync       = 5 * time.Millisecond
	minQueuedShare = 0.7
	// The batches have about the same size: this bounds their deviation, relative to the mean.
	maxDeviation = 0.35
	// Requests have room to grow below max.request.size, which is 1 MiB by default.
	maxRequestBytes = 256 << 10
)

// The batch.size that is advised lies between these, unless the topic allows less.
const minAdvice, maxAdvice = 256 << 10, 512 << 10

// Request is a Produce request that has succeeded.
type Request struct {
	Principal, ClientID string
	Received, Answered  time.Time
	Bytes               int
	Acknowledged        bool // acks is not 0
	// Largest is its largest batch.
	Largest Batch
}

// Batch describes a batch as the producer has sent it.
type Batch struct {
	Topic      string
	Bytes      int
	MaxBytes   int // the topic's max.message.bytes
	Idempotent bool
	// MaxTimestamp is that of its newest record, in milliseconds.
	MaxTimestamp int64
}

// Meter measures the requests of one connection. The zero value is ready to use. It is not safe for
// concurrent use.
type Meter struct {
	began            time.Time
	requests, queued int
	waited           time.Duration
	requestBytes     int
	sizes, squares   float64 // sums over the largest batches
}

// Add counts a request. The first of each window stands for the producer's settings.
func (m *Meter) Add(table *Table, r *Request) {
	if m.requests > 0 && r.Answered.Sub(m.began) >= window {
		if p, limited := m.limited(r); limited {
			table.add(p)
		}
		*m = Meter{}
	}
	if m.requests == 0 {
		m.began = r.Answered
		table.add(r.observation(adminapi.Writes))
		if !r.Acknowledged {
			table.add(r.observation(adminapi.NoAcks))
		} else if !r.Largest.Idempotent { // which needs acknowledgements first
			table.add(r.observation(adminapi.NotIdempotent))
		}
	}
	wait, size := r.Answered.Sub(r.Received), float64(r.Largest.Bytes)
	// A batch that is not full takes records until it is sent, so its newest record is fresh.
	if r.Acknowledged && wait >= slowSync && r.Largest.MaxTimestamp <= r.Received.Add(-wait).UnixMilli() {
		m.queued++
	}
	m.requests, m.waited, m.requestBytes = m.requests+1, m.waited+wait, m.requestBytes+r.Bytes
	m.sizes, m.squares = m.sizes+size, m.squares+size*size
}

// limited judges the window that a request ends.
func (m *Meter) limited(r *Request) (adminapi.Producer, bool) {
	count := float64(m.requests)
	inFlight := m.waited.Seconds() / r.Answered.Sub(m.began).Seconds()
	mean := m.sizes / count
	deviation := math.Sqrt(max(m.squares/count-mean*mean, 0))

	p := r.observation(adminapi.SmallBatches)
	p.BatchBytes, p.Wait = int(mean), m.waited/time.Duration(m.requests)
	p.BatchSize = min(max(4<<bits.Len(uint(mean)), minAdvice), maxAdvice, r.Largest.MaxBytes)
	busy := inFlight >= minInFlight || inFlight >= minSerial && mean >= minSerialBytes
	return p, busy && inFlight <= maxInFlight && float64(m.queued) >= minQueuedShare*count &&
		deviation <= maxDeviation*mean && m.requestBytes/m.requests <= maxRequestBytes && p.BatchSize >= 3*p.BatchBytes
}

func (r *Request) observation(trait adminapi.ProducerTrait) adminapi.Producer {
	return adminapi.Producer{Trait: trait, Principal: r.Principal, ClientID: r.ClientID, Topic: r.Largest.Topic, Seen: r.Answered}
}
