package peerlink

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"time"
)

const (
	dialTimeout = 5 * time.Second
	// headStart is how long the preferred route is tried alone.
	headStart = 300 * time.Millisecond
	// maxRelays bounds what the attempts to reach a dead broker cost the others.
	maxRelays = 3
)

var errNoRelay = errors.New("no other broker can relay the connection")

// Dial connects to a peer port, directly or through another broker. Its error is that of the direct
// attempt.
func (l *Links) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	var directErr error
	attempts := []attempt{
		func(ctx context.Context) (direct net.Conn, _ error) {
			direct, directErr = l.dialDirect(ctx, network, address)
			return direct, directErr
		},
		func(ctx context.Context) (net.Conn, error) { return l.dialRelayed(ctx, network, address) },
	}
	l.mu.Lock()
	if slices.ContainsFunc(l.links, func(k *link) bool { return k.Address == address && k.detour() }) {
		slices.Reverse(attempts)
	}
	l.mu.Unlock()
	opened := race(ctx, attempts)
	if opened == nil {
		return nil, directErr
	}
	_, relayed := opened.(*tunnelConn)
	c := &conn{Conn: opened, links: l, address: address, relayed: relayed, opened: time.Now()}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.conns[c] = struct{}{}
	return c, nil
}

// dialDirect always fails with a *net.OpError, which tells callers that nothing was sent.
func (l *Links) dialDirect(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	c, err := l.options.Dial(ctx, network, address)
	if _, is := errors.AsType[*net.OpError](err); err != nil && !is {
		err = &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return c, err
}

func (l *Links) dialRelayed(ctx context.Context, _, address string) (net.Conn, error) {
	var attempts []attempt
	for _, relay := range l.relaysTo(address) {
		attempts = append(attempts, func(ctx context.Context) (net.Conn, error) { return l.tunnel(ctx, relay, address) })
	}
	if c := race(ctx, attempts); c != nil {
		return c, nil
	}
	return nil, errNoRelay
}

// relaysTo returns the addresses of other peers, those with a working link first.
func (l *Links) relaysTo(address string) (relays []string) {
	peers := l.options.Peers()
	failing := map[Peer]time.Duration{}
	l.mu.Lock()
	for _, k := range l.links {
		failing[k.Peer] = k.direct.Current()
	}
	l.mu.Unlock()
	slices.SortStableFunc(peers, func(a, b Peer) int { return cmp.Compare(failing[a], failing[b]) })
	for _, p := range peers {
		if p.Address != address && len(relays) < maxRelays {
			relays = append(relays, p.Address)
		}
	}
	return relays
}

type attempt func(context.Context) (net.Conn, error)

// race starts each attempt when the one before it has failed or had its head start. It returns the
// first connection, or nil, after all attempts have ended.
func race(ctx context.Context, attempts []attempt) (first net.Conn) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan net.Conn)
	for running := 0; running > 0 || len(attempts) > 0; {
		var next <-chan time.Time
		if len(attempts) > 0 {
			try := attempts[0]
			attempts, running, next = attempts[1:], running+1, time.After(headStart)
			go func() {
				c, err := try(ctx)
				if err != nil {
					c = nil
				}
				results <- c
			}()
		}
		select {
		case <-next:
		case c := <-results:
			if running--; c != nil && first != nil {
				_ = c.Close()
			} else if c != nil {
				first, attempts = c, nil
				cancel()
			}
		}
	}
	return first
}

// conn is a connection that Links closes when the other route has become the better one.
type conn struct {
	net.Conn

	links   *Links
	address string
	relayed bool
	opened  time.Time
}

func (c *conn) Close() error {
	c.links.mu.Lock()
	delete(c.links.conns, c)
	c.links.mu.Unlock()
	return c.Conn.Close()
}

func (l *Links) closeConns(match func(*conn) bool) {
	var matched []*conn
	l.mu.Lock()
	for c := range l.conns {
		if match(c) {
			matched = append(matched, c)
		}
	}
	l.mu.Unlock()
	for _, c := range matched {
		_ = c.Close()
	}
}
