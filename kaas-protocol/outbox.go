package protocol

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
)

const (
	// stagingBytes is the size of the buffer in which envelope pieces and small sections travel
	// together.
	stagingBytes = 128 << 10
	// leastStagingBytes replaces it while memory is short. It is part of a connection's memory.
	leastStagingBytes = 8 << 10
	// copiedSection is the size up to which copying a section into the staging buffer is cheaper
	// than a system call of its own.
	copiedSection = 32 << 10
	// keptEnvelope is the largest encoding buffer that is kept for the next response.
	keptEnvelope = 1 << 20
)

// buffers are the pooled buffers of a server's writers.
type buffers struct {
	envelopes sync.Pool // *[]byte, for encoding
	staging   sync.Pool // *[stagingBytes]byte
}

// outbox sends responses on one connection. Only the writer goroutine uses it.
type outbox struct {
	connection *connection
	watchdog   watchdog

	// What the writer holds, for replaceWriter.
	exchange *exchange
	sections [][]Section
	cut      codec.FetchCut // names the section that is being sent
}

// send encodes a reply and sends it whole; anything less is an error, after which the stream is of
// no use.
func (o *outbox) send(x *exchange, reply Reply) (int64, error) {
	header := x.request.Header
	pool := &o.connection.server.buffers.envelopes
	kept, found := pool.Get().(*[]byte)
	if !found {
		kept = new([]byte)
	}
	defer func() {
		if cap(*kept) <= keptEnvelope {
			pool.Put(kept)
		}
	}()
	var cuts []codec.FetchCut
	switch message := reply.Message.(type) {
	case *kmsg.FetchResponse:
		*kept, cuts = codec.AppendFetchResponse((*kept)[:0], header, message, reply.recordBytes)
	case *kmsg.ShareFetchResponse:
		*kept, cuts = codec.AppendShareFetchResponse((*kept)[:0], header, message, reply.recordBytes)
	default:
		*kept = x.encode((*kept)[:0], message)
	}
	if *kept == nil {
		return 0, errors.New("response is too large for a frame")
	}
	x.turn.end() // the client decides how long the rest takes
	if err := x.charged.cover(int64(len(*kept))); err != nil {
		return 0, err
	}
	staged := len(cuts) > 0 && x.charged.tryBudget(stagingBytes)
	if pace := x.charged.pace(); pace != nil {
		o.connection.socket.pace.Store(pace)
		defer o.connection.socket.pace.Store(nil)
	}
	if len(cuts) == 0 {
		n, err := o.connection.stream.Write(*kept)
		return int64(n), sendFailure(err)
	}
	if !staged {
		return o.splice(*kept, cuts, reply, make([]byte, 0, leastStagingBytes))
	}
	stagings := &o.connection.server.buffers.staging
	buffer, found := stagings.Get().(*[stagingBytes]byte)
	if !found {
		buffer = new([stagingBytes]byte)
	}
	defer stagings.Put(buffer)
	return o.splice(*kept, cuts, reply, buffer[:0])
}

// encode appends a response without records. A buffer that grows step by step leaves four times its size
// as garbage. Monitors repeat their large requests, so one with enough memory starts with the last size.
func (x *exchange) encode(buffer []byte, message kmsg.Response) []byte {
	if expected := x.row.lastLarge.Load(); expected <= x.charged.total() {
		buffer = slices.Grow(buffer, int(expected))
	}
	buffer = codec.AppendResponse(buffer, x.request.Header, message)
	if cap(buffer) > keptEnvelope {
		x.row.lastLarge.Store(int64(len(buffer)))
	}
	return buffer
}

// splice sends the pieces of an envelope with the sections in their places.
func (o *outbox) splice(envelope []byte, cuts []codec.FetchCut, reply Reply, buffer []byte) (int64, error) {
	total := int64(len(envelope))
	for _, cut := range cuts {
		total += reply.section(cut.Topic, cut.Partition).Size()
	}
	if total > math.MaxInt32 {
		return 0, fmt.Errorf("response of %d bytes is too large for a frame", total)
	}
	s := stage{outbox: o, buffer: buffer}
	o.sections = reply.Sections
	defer func() { o.sections = nil }()
	sent := 0
	for _, cut := range cuts {
		if err := s.bytes(envelope[sent:cut.At]); err != nil {
			return s.sent, err
		}
		sent, o.cut = cut.At, cut
		if err := s.section(reply.section(cut.Topic, cut.Partition)); err != nil {
			return s.sent, fmt.Errorf("send records: %w", err)
		}
	}
	if err := s.bytes(envelope[sent:]); err != nil {
		return s.sent, err
	}
	return s.sent, s.flush()
}

// sendFailure is nil for nil.
func sendFailure(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("send response: %w", err)
}

// stage gathers what is sent, so that many small pieces leave in one system call.
type stage struct {
	*outbox

	buffer []byte
	sent   int64
}

// bytes adds a piece.
func (s *stage) bytes(piece []byte) error {
	for len(piece) > 0 {
		if len(s.buffer) == cap(s.buffer) {
			if err := s.flush(); err != nil {
				return err
			}
		}
		n := copy(s.buffer[len(s.buffer):cap(s.buffer)], piece)
		s.buffer = s.buffer[:len(s.buffer)+n]
		piece = piece[n:]
	}
	return nil
}

// section adds record bytes: copied when they are few or cannot be sent from a file, else with
// sendfile.
func (s *stage) section(records Section) error {
	size := records.Size()
	if s.connection.plaintext() && size > copiedSection {
		file, offset, is := records.File()
		if is && file != nil {
			if err := s.flush(); err != nil {
				return err
			}
			n, err := s.connection.socket.sendFile(&s.watchdog, file, offset, size)
			s.sent += n
			if err == nil || n > 0 || !errors.Is(err, errors.ErrUnsupported) {
				return err
			}
		}
	}
	return s.copied(records, size)
}

// copied adds record bytes through the buffer.
func (s *stage) copied(records Section, size int64) error {
	for offset := int64(0); offset < size; {
		if len(s.buffer) == cap(s.buffer) {
			if err := s.flush(); err != nil {
				return err
			}
		}
		free := s.buffer[len(s.buffer):cap(s.buffer)]
		free = free[:min(int64(len(free)), size-offset)]
		n, err := 0, error(nil)
		if stalled := s.watchdog.guard(func() { n, err = records.ReadAt(free, offset) }); stalled != nil {
			return stalled
		}
		if n < len(free) {
			if err == nil || errors.Is(err, io.EOF) {
				err = errShortSection
			}
			return err
		}
		s.buffer = s.buffer[:len(s.buffer)+n]
		offset += int64(n)
	}
	return nil
}

// flush sends the buffer. MSG_MORE would save a packet before a sendfile, but cost more than that
// when it was measured.
func (s *stage) flush() error {
	if len(s.buffer) == 0 {
		return nil
	}
	n, err := s.connection.stream.Write(s.buffer)
	s.sent += int64(n)
	s.buffer = s.buffer[:0]
	return sendFailure(err)
}
