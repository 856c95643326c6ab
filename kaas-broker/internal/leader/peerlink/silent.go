package peerlink

import (
	"context"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// fenceRounds is how many probes of a failed broker can precede its fence.
	fenceRounds = 5
	// pingSpacing is the pause after a shared ping. A fast network answers before the next caller
	// arrives, and so would still get one ping for each.
	pingSpacing = 5 * time.Millisecond
)

// sharedPing is one ping of a peer, for all callers of Silent that arrived before it began.
type sharedPing struct {
	node   int32
	done   chan struct{}
	silent bool // valid once done is closed
}

// Silent pings these brokers, and returns those that have just stopped answering. The controller is
// about to fence them. A link with an older fault says nothing about its broker.
//
// Thousands of clients may ask at once, so callers share their pings:
//
//   - Each peer has at most one of them in flight, and pingSpacing lies between two.
//   - An answer counts only for callers that arrived before the ping began, because clients ask
//     within milliseconds of a crash.
//   - A failure also counts for callers that arrived during the ping, so none waits for two timeouts.
//
// The result is empty once ctx or Run has ended.
func (l *Links) Silent(ctx context.Context, nodes []int32) (silent []int32) {
	for _, ping := range l.joinPings(nodes) {
		select {
		case <-ping.done:
		case <-ctx.Done():
			return nil
		}
		if ping.silent {
			silent = append(silent, ping.node)
		}
	}
	return silent
}

// joinPings returns the next ping of each of these brokers whose link has no older fault.
func (l *Links) joinPings(nodes []int32) (pings []*sharedPing) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.spawn == nil {
		return nil
	}
	for _, k := range l.links {
		if !slices.Contains(nodes, k.Node) || k.failures > fenceRounds || k.meter.Read().Recurring >= evidence.Tolerated {
			continue
		}
		if k.nextPing == nil {
			k.nextPing = &sharedPing{node: k.Node, done: make(chan struct{})}
		}
		pings = append(pings, k.nextPing)
		if !k.pinging {
			k.pinging = true
			l.spawn(func(ctx context.Context) { l.sharePings(ctx, k) })
		}
	}
	return pings
}

// sharePings pings a peer for as long as callers wait.
func (l *Links) sharePings(ctx context.Context, k *link) {
	for ping := l.beginPing(k); ping != nil; ping = l.beginPing(k) {
		answered := l.ping(ctx, k.Address)
		ping.silent = !answered && ctx.Err() == nil
		close(ping.done)
		if ping.silent {
			l.failNextPing(k)
		}
		_ = retry.Sleep(ctx, pingSpacing) // after the end of ctx, the next ping releases its callers at once
	}
}

// beginPing returns the ping that callers wait for. If it returns nil, sharePings must end.
func (l *Links) beginPing(k *link) *sharedPing {
	l.mu.Lock()
	defer l.mu.Unlock()
	ping := k.nextPing
	k.nextPing = nil
	k.pinging = ping != nil
	return ping
}

// failNextPing releases the callers that have arrived during a ping that failed.
func (l *Links) failNextPing(k *link) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if ping := k.nextPing; ping != nil {
		k.nextPing = nil
		ping.silent = true
		close(ping.done)
	}
}
