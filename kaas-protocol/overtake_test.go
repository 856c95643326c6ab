package protocol_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// heldProduce is a Produce handler that answers one request for each value sent to answer.
func heldProduce(started chan<- int32, answer <-chan struct{}) protocol.API {
	return protocol.API{Key: 0, Pipelined: true, Start: func(_ context.Context, r *protocol.Request) protocol.FinishFunc {
		started <- r.Header.CorrelationID
		return func(ctx context.Context) (protocol.Reply, error) {
			select {
			case <-answer:
				return protocol.Reply{}, nil
			case <-ctx.Done():
				return protocol.Reply{}, ctx.Err()
			}
		}
	}}
}

// offer writes in the background, and returns when the server has read as much as it can. The
// channel is closed once the server has read everything.
func (c *client) offer(p []byte) <-chan struct{} {
	read := make(chan struct{})
	go func() {
		if _, err := c.conn.Write(p); err == nil {
			close(read)
		}
	}()
	synctest.Wait()
	return read
}

// expectStarted compares the requests that have started since the last call, in any order.
func expectStarted(t *testing.T, started <-chan int32, want ...int32) {
	t.Helper()
	synctest.Wait()
	var got []int32
	for len(started) > 0 {
		got = append(got, <-started)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Fatalf("requests %v started, want %v", got, want)
	}
}

func TestOnlyTheLastPieceOfARequestOvertakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const (
			large, nextLarge, medium, small = 1, 2, 3, 4 // correlation IDs
			// A frame is charged in pieces that end at 32 KiB, 1 MiB and 32 MiB.
			withinSecondPiece = 512 << 10
		)
		started, answer := make(chan int32, 10), make(chan struct{})
		m := inMemory(t, protocol.Limits{TotalInFlightBytes: 8 << 20}, heldProduce(started, answer))

		// Both large requests reach their last piece, which exceeds the limit.
		next, nextFrame := m.dial(t), frame(produceRequest(0, 15<<20), nextLarge)
		next.offer(nextFrame[:withinSecondPiece])
		m.dial(t).offer(frame(produceRequest(0, 15<<20), large))
		next.offer(nextFrame[withinSecondPiece:])
		expectStarted(t, started, large)

		// Both second pieces would fit into an eighth of the limit.
		mediumRead := m.dial(t).offer(frame(produceRequest(0, 2<<20), medium)[:withinSecondPiece])
		m.dial(t).offer(frame(produceRequest(0, 100<<10), small))
		expectStarted(t, started)

		answer <- struct{}{}
		expectStarted(t, started, nextLarge, small)
		select {
		case <-mediumRead:
			t.Error("a piece that is not its request's last overtook the queue")
		default:
		}
	})
}

func TestSmallRequestStopsWaitingOnceItIsTheOnlyOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const large, small = 1, 2 // correlation IDs
		started, fetches := make(chan int32, 10), newParked()
		m := inMemory(t, protocol.Limits{TotalInFlightBytes: 300_000}, fetches.api(), heldProduce(started, nil))
		m.dial(t).offer(frame(produceRequest(0, 400_000), large))
		expectStarted(t, started, large)

		c := m.dial(t)
		c.send(wideFetch(4))
		c.offer(frame(produceRequest(0, 29<<10), small))
		expectStarted(t, started)

		fetches.let <- protocol.Reply{}
		c.receive()
		expectStarted(t, started, small)
	})
}

func TestEachConnectionHas32KiBWithoutQueuing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		started, answer := make(chan int32, 10), make(chan struct{})
		small, large := heldProduce(started, answer), heldProduce(started, nil)
		api := small
		api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			if r.Header.CorrelationID == 0 {
				return large.Start(ctx, r)
			}
			return small.Start(ctx, r)
		}
		m := inMemory(t, protocol.Limits{TotalInFlightBytes: 300_000}, api)
		m.dial(t).offer(frame(produceRequest(0, 400_000), 0))
		expectStarted(t, started, 0)

		var requests []byte
		for id := range int32(6) {
			requests = append(requests, frame(produceRequest(0, 8<<10), id+1)...)
		}
		m.dial(t).offer(requests)
		expectStarted(t, started, 1, 2, 3)
		answer <- struct{}{}
		expectStarted(t, started, 4)
	})
}
