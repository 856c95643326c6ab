package quota

import (
	"cmp"
	"hash/maphash"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
)

const (
	// maxBuckets bounds what clients can make up by giving themselves ever new ids. When all are in
	// use, further clients share a bucket.
	maxBuckets = 10_000
	// fewBuckets are not worth looking through.
	fewBuckets = 100
	// sweepInterval is the time between two looks through all buckets when none has become free.
	sweepInterval = time.Second
)

// Meters measure what clients use. Make them with New.
type Meters struct {
	now    func() time.Time
	seed   maphash.Seed
	limits atomic.Pointer[limits]    // nil: nothing is limited
	group  func(Kind, string) string // see Share; may be nil

	mutex   sync.Mutex
	buckets map[owner]*bucket
	sweepAt int       // at so many buckets, those are looked for that can be forgotten
	swept   time.Time // when that was done last
}

// owner is who has a bucket, as hashes: the names are as long as clients like.
type owner struct {
	kind     Kind
	user, id uint64
}

// New returns meters without any quota. A nil clock is time.Now.
func New(now func() time.Time) *Meters {
	if now == nil {
		now = time.Now
	}
	return &Meters{now: now, seed: maphash.MakeSeed(), buckets: make(map[owner]*bucket), sweepAt: fewBuckets}
}

// Apply replaces all quotas. What clients owe, they still owe.
func (m *Meters) Apply(quotas []auth.Quota) { m.limits.Store(newLimits(quotas)) }

// Share makes users with the same group count against one bucket, each at the rate of its own quota.
// group returns "" for a user without one, and must be fast. Quotas for a user's client ids are not
// shared. Call Share before any other method.
func (m *Meters) Share(group func(kind Kind, user string) string) { m.group = group }

// Limited reports whether there is any quota.
func (m *Meters) Limited() bool { return m.limits.Load() != nil }

// Use counts what a client has used and returns how long it has to wait now. An amount of 0 only
// asks.
func (m *Meters) Use(kind Kind, c Client, amount float64) time.Duration {
	if l := m.limits.Load(); l != nil {
		if rate, shared := m.find(l, kind, c); rate > 0 {
			return m.use(m.ownerOf(kind, shared), rate, amount)
		}
	}
	return 0
}

// Take counts what a client wants to use, unless it has to wait: then nothing is counted, and the
// client gets nothing.
func (m *Meters) Take(kind Kind, c Client, amount float64) (wait time.Duration) {
	if l := m.limits.Load(); l != nil {
		if rate, shared := m.find(l, kind, c); rate > 0 {
			return m.take(m.ownerOf(kind, shared), rate, amount)
		}
	}
	return 0
}

// Hold returns the delay for a new connection that shares a client's quota. While the debt takes
// longer than maxWait to pay, one new connection in each maxWait waits only that long, and the
// others wait for the whole debt. A client thus gains little by reconnecting, and a well-behaved
// one is still admitted.
func (m *Meters) Hold(kind Kind, c Client, maxWait time.Duration) time.Duration {
	l := m.limits.Load()
	if l == nil {
		return 0
	}
	rate, shared := m.find(l, kind, c)
	if rate == 0 {
		return 0
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	b, now := m.buckets[m.ownerOf(kind, shared)], m.now()
	if b == nil {
		return 0
	}
	b.take(0, rate, now)
	return b.hold(maxWait, now)
}

// Connect counts a connection that an address opens and reports whether it may.
func (m *Meters) Connect(address netip.Addr) bool {
	if l := m.limits.Load(); l != nil {
		if rate := l.ofAddress(address); rate > 0 {
			return m.take(owner{kind: Connections, user: maphash.Comparable(m.seed, address)}, rate, 1) == 0
		}
	}
	return true
}

// Window is what a client may use at once without having to wait, if it has used nothing lately;
// limited is false without a quota.
func (m *Meters) Window(kind Kind, c Client) (amount float64, limited bool) {
	if l := m.limits.Load(); l != nil {
		rate, _ := m.find(l, kind, c)
		return free * rate, rate > 0
	}
	return 0, false
}

// Owner is who shares the quota of a client: the user, the id, or both. It is the zero Client
// without a quota.
func (m *Meters) Owner(kind Kind, c Client) Client {
	if l := m.limits.Load(); l != nil {
		_, shared := m.find(l, kind, c)
		return shared
	}
	return Client{}
}

// Len is the number of buckets.
func (m *Meters) Len() int {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return len(m.buckets)
}

func (m *Meters) find(l *limits, kind Kind, c Client) (rate float64, shared Client) {
	if rate, shared = l.find(kind, c); m.group != nil && shared.User != "" && shared.ID == "" {
		shared.User = cmp.Or(m.group(kind, shared.User), shared.User)
	}
	return rate, shared
}

func (m *Meters) ownerOf(kind Kind, shared Client) owner {
	return owner{kind: kind, user: maphash.String(m.seed, shared.User), id: maphash.String(m.seed, shared.ID)}
}

func (m *Meters) use(by owner, rate, amount float64) time.Duration {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if amount == 0 && m.buckets[by] == nil {
		return 0
	}
	b := m.bucketLocked(by, rate)
	b.take(amount, rate, m.now())
	return b.debt()
}

func (m *Meters) take(by owner, rate, amount float64) time.Duration {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	b, now := m.bucketLocked(by, rate), m.now()
	b.take(0, rate, now)
	if wait := b.debt(); wait > 0 {
		return wait
	}
	b.take(amount, rate, now)
	return 0
}

func (m *Meters) bucketLocked(by owner, rate float64) *bucket {
	if b := m.buckets[by]; b != nil {
		return b
	}
	now := m.now()
	if len(m.buckets) >= m.sweepAt && now.Sub(m.swept) >= sweepInterval {
		m.sweepLocked(now)
	}
	if len(m.buckets) >= maxBuckets {
		by = owner{kind: by.kind}
		if b := m.buckets[by]; b != nil {
			return b
		}
	}
	b := newBucket(rate, now)
	m.buckets[by] = b
	return b
}

// sweepLocked forgets the buckets that are as new ones would be.
func (m *Meters) sweepLocked(now time.Time) {
	for by, b := range m.buckets {
		if b.full(now) {
			delete(m.buckets, by)
		}
	}
	m.sweepAt, m.swept = min(max(2*len(m.buckets), fewBuckets), maxBuckets), now
}
