package pace

import (
	"cmp"
	"io"
	"sync"
	"time"
)

const (
	// The size of a piece begins at firstPiece bytes, and stays between the other two.
	minPiece, firstPiece, maxPiece = 128 << 10, 256 << 10, 32 << 20
	// probePiece is so small that its time is the server's latency.
	probePiece = 4 << 10
	// A piece should delay other calls by between pieceDelay and twice that. This stays well below
	// 100 ms, from which the cluster's controller takes a wait as a sign of a slow broker.
	pieceDelay = 25 * time.Millisecond
	// pieceExpiry is the idle time after which the bandwidth may have changed, so that a larger
	// size falls back to firstPiece.
	pieceExpiry = 2 * time.Second
	// targetDelay is the middle between pieceDelay and twice that.
	targetDelay = 1.5 * float64(pieceDelay)
	// pieceDecay is the weight that the earlier transfers keep at each new one. The sums thus cover
	// about twenty transfers.
	pieceDecay = 0.95
)

// Pieces chooses how many bytes background work transfers at once. All calls of a node wait in one
// queue, so heartbeats wait for each piece. But each piece also costs a round trip, so small ones waste
// a fast server.
//
// The goal is a piece that takes between pieceDelay and twice that, beyond the server's latency. The
// latency is the shortest transfer so far, and the second piece is a tiny probe that measures it. One
// slow piece shrinks the size at once. Growth at most doubles it, and needs the evidence of the recent
// transfers together. The zero value is ready, also for concurrent use.
type Pieces struct {
	mu       sync.Mutex
	size     int64         // of a piece; 0 before the first transfer
	shortest time.Duration // the fastest transfer, which stands for the server's latency
	last     time.Time     // when the last transfer ended
	probe    bool          // the next piece is the probe

	// These are decaying sums over the recent transfers, of their sizes and of their times beyond
	// shortest. Growth uses them, because one read may be fast only since the kernel has read ahead.
	bytes, delay float64
}

// Size returns the bytes of the next piece.
func (p *Pieces) Size() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.probe {
		return probePiece
	}
	if time.Since(p.last) > pieceExpiry {
		p.size = min(p.size, firstPiece)
	}
	return cmp.Or(p.size, firstPiece)
}

// Done records the time of a transfer.
func (p *Pieces) Done(bytes int64, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last = time.Now()
	first := p.size == 0
	p.probe = first // the probe follows the first transfer
	if first {
		p.size = firstPiece
		p.shortest = took
		return
	}
	p.shortest = min(p.shortest, took)
	delay := took - p.shortest
	p.bytes = pieceDecay*p.bytes + float64(bytes)
	p.delay = pieceDecay*p.delay + float64(delay)
	switch {
	case delay > 2*pieceDelay:
		// The piece was slow. fitting is the size that would take targetDelay at its rate.
		fitting := float64(bytes) * targetDelay / float64(delay)
		p.size = max(min(p.size, int64(fitting)), minPiece)
	case delay < pieceDelay:
		// The piece was fast. Here fitting follows from the rate of all recent transfers.
		fitting := p.bytes * targetDelay / max(p.delay, 1)
		p.size = max(p.size, int64(min(fitting, float64(2*bytes), maxPiece)))
	}
}

// A Turn waits until a transfer may begin, and runs it. The nil Turn does not wait.
type Turn func(bytes int64, transfer func() error) error

// Run calls t, or only transfer if t is nil.
func (t Turn) Run(bytes int64, transfer func() error) error {
	if t == nil {
		return transfer()
	}
	return t(bytes, transfer)
}

// transfer runs call in its turn, and records its time, without the wait for the turn, if it
// succeeds.
func (p *Pieces) transfer(turn Turn, bytes int64, call func() error) error {
	return turn.Run(bytes, func() error {
		began := time.Now()
		err := call()
		if err == nil {
			p.Done(bytes, time.Since(began))
		}
		return err
	})
}

// Read fills data from a position, with one call of readFull for each piece.
func (p *Pieces) Read(turn Turn, data []byte, position int64, readFull func([]byte, int64) error) error {
	for len(data) > 0 {
		n := int64(len(data))
		// A small rest is read whole, even if the probe is due.
		if n > minPiece {
			n = min(n, p.Size())
		}
		if err := p.transfer(turn, n, func() error { return readFull(data[:n], position) }); err != nil {
			return err
		}
		data = data[n:]
		position += n
	}
	return nil
}

// File is the part of a file that Writer needs.
type File interface {
	io.WriterAt
	Sync() error
}

// Writer syncs a file after each piece. A write only fills the page cache, so the sync is the
// transfer that waits for Turn and is timed. Its first error is final, because a repeated sync can
// report success for lost bytes. It is not safe for concurrent use.
type Writer struct {
	File   File
	Pieces *Pieces
	Turn   Turn

	written, unsynced int64 // bytes in all, and since the last sync
	err               error
}

// WriteAt writes data, and syncs a full piece before it begins the next one. The caller's Sync
// makes the last piece durable.
func (w *Writer) WriteAt(data []byte, position int64) (done int, err error) {
	for done < len(data) && w.err == nil {
		// The first minPiece bytes always fit, so that a small file takes only one sync.
		room := max(w.Pieces.Size()-w.unsynced, minPiece-w.written)
		if room <= 0 {
			w.err = w.Sync()
			continue
		}
		var n int
		n, w.err = w.File.WriteAt(data[done:min(done+int(room), len(data))], position+int64(done))
		done += n
		w.written += int64(n)
		w.unsynced += int64(n)
	}
	return done, w.err
}

// Sync makes all writes durable.
func (w *Writer) Sync() error {
	switch {
	case w.err != nil:
	case w.unsynced == 0:
		// A sync without new bytes may not reach the server, so its time is not recorded.
		w.err = w.File.Sync()
	default:
		w.err = w.Pieces.transfer(w.Turn, w.unsynced, w.File.Sync)
		w.unsynced = 0
	}
	return w.err
}
