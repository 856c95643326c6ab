// Package bothacks has one producer use acks=1 and acks=all in turn, so that one run of a suite holds
// both to the same promise. It changes requests on the wire, because clients refuse to combine acks=1
// with idempotence, on which the strictest checks rely.
package bothacks

import (
	"bytes"
	"context"
	"encoding/binary"
	"net"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// Of returns the acks of a writer's request with that number: 1 for the first, and then in turn.
func Of(number int) int16 {
	if number%2 == 0 {
		return 1
	}
	return -1
}

// DialFunc is what kgo.Dialer takes.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Dialer returns connections that change the Produce requests with acks=all outside of transactions.
// The client must write each request in one call, as franz-go does.
func Dialer(dial DialFunc) DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		dialed, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &conn{Conn: dialed}, nil
	}
}

type conn struct {
	net.Conn

	produced int
}

func (c *conn) Write(frame []byte) (int, error) {
	at, found := acksAt(frame)
	if !found {
		return c.Conn.Write(frame)
	}
	changed := bytes.Clone(frame)
	binary.BigEndian.PutUint16(changed[at:], uint16(Of(c.produced)))
	c.produced++
	return c.Conn.Write(changed)
}

// acksAt finds acks=all after a null transactional id, with which the body of a request begins.
func acksAt(frame []byte) (at int, found bool) {
	const (
		sizeSize, firstFlexible = 4, 9
		all                     = "\xff\xff"
	)
	header, body, err := codec.Latest().ParseRequestHeader(frame[min(sizeSize, len(frame)):])
	if err != nil || header.Key != kmsg.Produce.Int16() {
		return 0, false
	}
	null := "\xff\xff"
	if header.Version >= firstFlexible {
		null = "\x00"
	}
	return len(frame) - len(body) + len(null), bytes.HasPrefix(body, []byte(null+all))
}
