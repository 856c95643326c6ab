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
func (c *connection) readBody(ctx context.Context, in *receiver, size int, charged *charge) ([]byte, error) {
	frames := &c.server.frames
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
			frame = frames.grown(frame, capacity)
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
