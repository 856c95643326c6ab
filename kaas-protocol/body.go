package protocol

import (
	"context"
	"io"
)

const (
	// frameGrowth is how many times what has arrived of a request its buffer may hold. Memory is
	// charged as the buffer grows: a client that announces a large request and sends nothing of it
	// takes only connectionReserve bytes, and not the size that it has made up.
	frameGrowth = 32
	// bodyPiece is how many bytes of a large request share one deadline.
	bodyPiece = 1 << 20
)

// readBody reads a request of size bytes, and waits for the memory of each piece. The caller
// releases the charge.
func (c *connection) readBody(ctx context.Context, in *receiver, key int16, size int, charged *charge) ([]byte, error) {
	in.budget = charged.budget
	var frame []byte
	for capacity := 0; len(frame) < size; {
		if len(frame) == capacity {
			grown := min(size, max(connectionReserve, frameGrowth*capacity))
			mayOvertake := capacity > 0 && grown == size && charged.budget == c.server.records
			if err := charged.grow(ctx, int64(grown-capacity), mayOvertake, c.server.draining); err != nil {
				return nil, err
			}
			capacity = grown
			frame = c.growFrame(ctx, key, frame, capacity)
		}
		begin := len(frame)
		end := min(capacity, begin+bodyPiece)
		if err := in.expectBody(end - begin); err != nil {
			return nil, err
		}
		frame = frame[:end]
		if _, err := io.ReadFull(in.buffered, frame[begin:]); err != nil {
			return nil, err
		}
	}
	return frame, nil
}

// growFrame allocates a frame's first buffer during a turn, unless it is small or has records.
// Thousands of wide requests that arrive together would otherwise all be read and measured at once,
// ahead of a broker's heartbeats. The read itself may block, so it has no turn.
func (c *connection) growFrame(ctx context.Context, key int16, frame []byte, capacity int) []byte {
	row := c.server.gate.rows[key]
	isWide := capacity > readBuffer && key != keyProduce && row != nil
	if frame == nil && isWide && c.server.limits.Turns > 0 {
		turn := requestTurn{turns: c.server.turns, work: arrivalWork(row)}
		turn.begin(ctx)
		defer turn.end()
	}
	return c.server.frames.grown(frame, capacity)
}
