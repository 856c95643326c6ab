package coordinator

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"
)

// Connection is the client connection on which a transactional request has arrived.
type Connection struct {
	// ID is unique within the process, and not empty.
	ID string
	// Accepted is when the connection was accepted, by this process's clock.
	Accepted time.Time
	// Retries says that the client repeats a request after a retriable error. Other clients are
	// spared the refusals that every abort and every failover would cause.
	Retries bool
	// Closed reports whether the client has closed the connection. It must not block, and may be nil.
	Closed func() bool
}

type connectionKey struct{}

// WithConnection returns a context for AddPartitions, AddOffsets, EndTransaction and StageOffsets
// that names the request's connection. The coordinator then refuses a request that the network may
// have delayed beyond its transaction (KAFKA-17754): EndTransaction with ErrConcurrentTransactions, and
// StageOffsets with ErrLoading. It serves the next request of the same connection.
func WithConnection(ctx context.Context, from Connection) context.Context {
	return context.WithValue(ctx, connectionKey{}, from)
}

func connectionOf(ctx context.Context) (from Connection, known bool) {
	from, known = ctx.Value(connectionKey{}).(Connection)
	return from, known
}

func (c Connection) isClosed() bool { return c.Closed != nil && c.Closed() }

// maxCurrentConnections bounds the memory of one producer, and exceeds the usual pools of clients.
const maxCurrentConnections = 64

// connectionSet tells a producer's current requests from delayed ones. In the first transaction
// protocol their bytes are the same, because many transactions share an epoch.
//
// A request is overtaken only if the client has given up its connection, and the client sends
// nothing more on such a connection. So a request was sent after a given moment if
//
//   - its connection was accepted after that moment, or
//   - its connection has carried another request since then, even a refused one.
//
// The age of two connections does not say which one is current, because a client with a pool uses
// them in any order.
type connectionSet struct {
	// since is the moment before which every request is obsolete.
	since time.Time
	// suspected is a later such moment that holds only for clients that retry.
	suspected time.Time
	// current are the connections that have carried a request since then.
	current []currentConnection
}

type currentConnection struct {
	id      string
	retries bool
}

// reset makes all requests obsolete that were sent before the one that has just arrived.
func (s *connectionSet) reset(from Connection) {
	s.since = time.Now()
	s.current = s.current[:0]
	s.add(from)
}

// suspect is reset for an event that names no connection, so that every client has to repeat its
// next request. It leaves out the clients that cannot do that.
func (s *connectionSet) suspect(at time.Time) {
	s.suspected = at
	s.current = slices.DeleteFunc(s.current, func(c currentConnection) bool { return c.retries })
}

// admit reports whether a request is current. If not, the next one on its connection will be.
func (s *connectionSet) admit(from Connection) bool {
	if s.has(from) {
		return true
	}
	suspect := !from.Accepted.After(s.suspected) && (from.Retries || from.isClosed())
	if from.Accepted.After(s.since) && !suspect {
		return true
	}
	if !from.isClosed() {
		s.add(from)
	}
	return false
}

func (s *connectionSet) has(from Connection) bool {
	return slices.ContainsFunc(s.current, func(c currentConnection) bool { return c.id == from.ID })
}

// add replaces a random entry of a full set, which costs that connection one more refusal. Replacing
// the oldest would refuse a larger pool for ever, if the client uses its connections in turn.
func (s *connectionSet) add(from Connection) {
	entry := currentConnection{id: from.ID, retries: from.Retries}
	switch {
	case s.has(from):
	case len(s.current) < maxCurrentConnections:
		s.current = append(s.current, entry)
	default:
		s.current[rand.IntN(len(s.current))] = entry
	}
}
