package peerlink

import "time"

// contact finds the times in which nothing reached this broker, because it was frozen or cut off.
// The controller cannot see those that end before its heartbeat timeout.
type contact struct {
	peers     int       // that are not fenced
	heard     time.Time // anything
	peerHeard time.Time
	// expected means that several peers were answering when heard was set. Otherwise a silence
	// may be the fault of the only peer, or the interval of a slow client.
	expected bool
	outages  Outages
}

func (c *contact) hearPeer() {
	c.peerHeard = time.Now()
	c.hear(c.peerHeard)
}

func (c *contact) hear(at time.Time) {
	if !at.After(c.heard) {
		return
	}
	if c.expected {
		c.outages.Fail(c.heard)
		c.outages.End(at)
	}
	c.heard, c.expected = at, c.peers > 1 && at.Sub(c.peerHeard) < minOutage
}
