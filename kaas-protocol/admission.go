package protocol

import (
	"context"
	"errors"
	"math"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// errTooManyOfIP refuses a connection of an address that has as many as it may have (Kafka's
// TooManyConnectionsException).
var errTooManyOfIP = errors.New("too many connections of one address")

// The memory of a connection's goroutines and buffers, and what TLS adds.
const (
	connectionMemory = 32 << 10
	tlsMemory        = 32 << 10
)

// admission counts connections. Over a total an acceptor waits, over a bound per address the
// connection is closed, as in Kafka's ConnectionQuotas.
type admission struct {
	mutex     sync.Mutex
	total     int
	perIP     int
	overrides map[netip.Addr]int
	rate      *rate.Limiter // nil without bound
	freed     chan struct{} // closed and replaced whenever a connection ends or the bounds change
	all       int
	listeners map[*listener]int
	addresses map[netip.Addr]int

	memory func() int64 // Config.ConnectionMemory
	bytes  atomic.Int64 // of all connections
	short  time.Time    // when one last waited for memory
}

func newAdmission(limits Limits, memory func() int64) *admission {
	if memory == nil {
		memory = func() int64 { return math.MaxInt64 }
	}
	a := &admission{
		memory:    memory,
		freed:     make(chan struct{}),
		listeners: make(map[*listener]int),
		addresses: make(map[netip.Addr]int),
	}
	a.bound(limits)
	return a
}

// bound changes the bounds. Connections that are over them stay.
func (a *admission) bound(limits Limits) {
	overrides := make(map[netip.Addr]int)
	for text, limit := range limits.MaxConnectionsPerIPOverrides {
		if address, err := netip.ParseAddr(text); err == nil {
			overrides[address.Unmap()] = limit
		}
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.total, a.perIP, a.overrides = limits.MaxConnections, limits.MaxConnectionsPerIP, overrides
	a.rate = changedRate(a.rate, limits.ConnectionRate)
	a.wakeLocked()
}

// boundListener changes the bounds of one listener alone.
func (a *admission) boundListener(l *listener, maxConnections int, perSecond float64) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	l.config.MaxConnections, l.rate = maxConnections, changedRate(l.rate, perSecond)
	a.wakeLocked()
}

// wakeLocked has acceptors look again whether there is a place.
func (a *admission) wakeLocked() {
	close(a.freed)
	a.freed = make(chan struct{})
}

// changedRate keeps a limiter whose rate stays, with what it has counted.
func changedRate(now *rate.Limiter, perSecond float64) *rate.Limiter {
	if now != nil && perSecond > 0 && now.Limit() == rate.Limit(perSecond) {
		return now
	}
	return newRate(perSecond)
}

func newRate(perSecond float64) *rate.Limiter {
	if perSecond <= 0 {
		return nil
	}
	return rate.NewLimiter(rate.Limit(perSecond), max(1, int(math.Ceil(perSecond))))
}

// admit counts a connection in, waiting for a free place and for the creation rate. The error is
// errTooManyOfIP or the context's; then nothing is counted.
func (a *admission) admit(ctx context.Context, l *listener, address netip.Addr) error {
	if !a.countAddress(address) {
		return errTooManyOfIP
	}
	err := a.takePlace(ctx, l)
	if err != nil {
		a.forgetAddress(address)
		return err
	}
	for _, limiter := range a.rates(l) {
		if limiter == nil {
			continue
		}
		if err := limiter.Wait(ctx); err != nil {
			a.leave(l, address)
			return err
		}
	}
	return nil
}

// rates are the limiters that a connection of the listener passes; nil: no bound.
func (a *admission) rates(l *listener) [2]*rate.Limiter {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return [2]*rate.Limiter{a.rate, l.rate}
}

// countAddress counts a connection of an address, unless it has as many as it may. Transports
// without an IP address are not counted.
func (a *admission) countAddress(address netip.Addr) bool {
	if !address.IsValid() {
		return true
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	limit, special := a.overrides[address]
	if !special {
		limit = a.perIP
	}
	if a.addresses[address] >= limit {
		return false
	}
	a.addresses[address]++
	return true
}

func (a *admission) forgetAddress(address netip.Addr) {
	if !address.IsValid() {
		return
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.addresses[address]--
	if a.addresses[address] == 0 {
		delete(a.addresses, address)
	}
}

// takePlace waits until the totals allow one more connection and counts it.
func (a *admission) takePlace(ctx context.Context, l *listener) error {
	for {
		memory := a.memory()
		a.mutex.Lock()
		short := a.bytes.Load()+l.connectionBytes() > memory
		if short {
			a.short = time.Now()
		} else if a.all < a.total && a.listeners[l] < l.maxConnections() {
			a.bytes.Add(l.connectionBytes())
			a.all++
			a.listeners[l]++
			a.mutex.Unlock()
			return nil
		}
		freed := a.freed
		a.mutex.Unlock()
		l.full()
		if short && time.Since(l.shed) >= shedInterval {
			l.shed = time.Now()
			l.server.shedIdle()
		}
		select {
		case <-freed:
		case <-time.After(shedInterval): // other users of the memory may have freed some
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// leave counts a connection out.
func (a *admission) leave(l *listener, address netip.Addr) {
	a.forgetAddress(address)
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.bytes.Add(-l.connectionBytes())
	a.all--
	a.listeners[l]--
	a.wakeLocked()
}

func (a *admission) lastShortage() time.Time {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return a.short
}

func (l *listener) connectionBytes() int64 {
	if l.certificates != nil {
		return connectionReserve + connectionMemory + tlsMemory
	}
	return connectionReserve + connectionMemory
}

// addressOf is the IP address of a peer, the zero Addr when the transport has none.
func addressOf(peer net.Addr) netip.Addr {
	if tcp, is := peer.(*net.TCPAddr); is {
		return tcp.AddrPort().Addr().Unmap().WithZone("")
	}
	return netip.Addr{}
}
