package protocol_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// wideFetch names so many partitions.
func wideFetch(partitions int) *kmsg.FetchRequest {
	request := fetchRequest()
	request.Topics = []kmsg.FetchRequestTopic{{Topic: "t", Partitions: slices.Repeat([]kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}, partitions)}}
	return request
}

// computing is an API whose Start reports its correlation ID, and then keeps its turn until it
// receives from next. No virtual time passes meanwhile, so no turn expires.
func computing(key kmsg.Key, started chan<- int32, next <-chan struct{}) protocol.API {
	return protocol.API{Key: key.Int16(), Start: func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		started <- r.Header.CorrelationID
		select {
		case <-next:
		case <-ctx.Done():
		}
		return func(context.Context) (protocol.Reply, error) { return protocol.Reply{}, nil }
	}}
}

func TestOnlyAsManyRequestsComputeAsThereAreTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		started, next := make(chan int32, 10), make(chan struct{})
		m := inMemory(t, protocol.Limits{Turns: 2}, computing(kmsg.Metadata, started, next))
		for id := range int32(4) {
			m.dial(t).offer(frame(metadataRequest(), id))
		}
		expectStarted(t, started, 0, 1)
		next <- struct{}{}
		expectStarted(t, started, 2)
	})
}

func TestWideAndSmallRequestsShareTheTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const wide, small = 1, 2 // correlation IDs
		started, next := make(chan int32, 200), make(chan struct{})
		m := inMemory(t, protocol.Limits{Turns: 1}, computing(kmsg.Fetch, started, next))
		for range 50 {
			m.dial(t).offer(frame(wideFetch(1000), wide))
		}
		for range 100 {
			m.dial(t).offer(frame(wideFetch(1), small))
		}
		counts := map[int32]int{}
		for range 55 {
			counts[<-started]++
			next <- struct{}{}
			synctest.Wait()
		}
		// A wide request costs about ten small ones.
		if counts[wide] < 4 || counts[wide] > 7 {
			t.Errorf("%d wide and %d small requests had the first turns, want about 5 and 50", counts[wide], counts[small])
		}
	})
}

func TestWideRequestIsMeasuredOnlyAfterATurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, started, next := newMemory(), make(chan int32, 10), make(chan struct{})
		server := serve(t, protocol.Config{
			Listeners: []protocol.Listener{m.listener()}, Limits: protocol.Limits{Turns: 1},
			APIs: []protocol.API{computing(kmsg.Fetch, started, next)},
		})
		m.dial(t).offer(frame(wideFetch(1), 1))
		m.dial(t).offer(frame(wideFetch(500), 2))
		expectStarted(t, started, 1)
		if bytes := server.Usage().RequestBytes; bytes != 0 {
			t.Errorf("its rows count with %d bytes already", bytes)
		}
		next <- struct{}{}
		expectStarted(t, started, 2)
	})
}

func TestBlockedHandlerLosesItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		started := make(chan int32, 10)
		m := inMemory(t, protocol.Limits{Turns: 1}, computing(kmsg.Metadata, started, nil))
		m.dial(t).offer(frame(metadataRequest(), 1))
		m.dial(t).offer(frame(metadataRequest(), 2))
		expectStarted(t, started, 1)
		time.Sleep(15 * time.Millisecond)
		expectStarted(t, started, 2)
	})
}

func TestPausedRequestResumesBeforeNewOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const paused, holder, newcomer = 1, 2, 3 // correlation IDs
		started, next, woken := make(chan int32, 10), make(chan struct{}), make(chan struct{})
		api := computing(kmsg.Metadata, started, next)
		compute := api.Start
		api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			if r.Header.CorrelationID == paused {
				resume := protocol.Pause(ctx)
				<-woken
				resume()
			}
			return compute(ctx, r)
		}
		m := inMemory(t, protocol.Limits{Turns: 1}, api)
		for _, id := range []int32{paused, holder, newcomer} {
			m.dial(t).offer(frame(metadataRequest(), id))
		}
		expectStarted(t, started, holder)
		close(woken)
		expectStarted(t, started)
		next <- struct{}{}
		expectStarted(t, started, paused)
	})
}

// A goroutine that outlives its handler must not take a turn that nobody would return.
func TestLateResumeTakesNoTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		resumes := make(chan func(), 2)
		m := inMemory(t, protocol.Limits{Turns: 1}, replyingWith(func(ctx context.Context, r *protocol.Request) (protocol.Reply, error) {
			resumes <- protocol.Pause(ctx)
			return protocol.Reply{Message: metadataAnswer(r)}, nil
		}))
		c := m.dial(t)
		call[*kmsg.MetadataResponse](c, metadataRequest())
		(<-resumes)()
		c.offer(frame(metadataRequest(), 2))
		if len(resumes) != 1 {
			t.Error("the next request waits for a turn")
		}
	})
}

func TestQueuedRequestOfAClosedConnectionDoesNotStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, started := newMemory(), make(chan int32, 10)
		server := serve(t, protocol.Config{
			Listeners: []protocol.Listener{m.listener()}, Limits: protocol.Limits{Turns: 1},
			APIs: []protocol.API{computing(kmsg.Metadata, started, nil), computing(kmsg.Produce, started, nil)},
		})
		queued := m.dial(t)
		synctest.Wait()
		removed := slices.Collect(server.Clients())[0]
		m.dial(t).offer(frame(metadataRequest(), 1))
		queued.offer(frame(produceRequest(-1, 10), 2))
		removed.Disconnect()
		time.Sleep(time.Second)
		expectStarted(t, started, 1)
	})
}

func TestUsageNamesTheBusiestAPI(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, started := newMemory(), make(chan int32, 200)
		server := serve(t, protocol.Config{
			Listeners: []protocol.Listener{m.listener()}, Limits: protocol.Limits{Turns: 1},
			APIs: []protocol.API{computing(kmsg.Metadata, started, nil), computing(kmsg.Fetch, started, nil)},
		})
		for range 100 {
			m.dial(t).offer(frame(wideFetch(500), 1))
			m.dial(t).offer(frame(metadataRequest(), 2))
		}
		if u := server.Usage(); !u.ShortOfCPU.IsZero() {
			t.Errorf("short of CPU before anything has waited: %+v", u)
		}
		time.Sleep(1500 * time.Millisecond)
		if u := server.Usage(); u.ShortOfCPU.IsZero() || u.BusiestAPI != "Fetch" {
			t.Errorf("got %+v, want a shortage with Fetch as the busiest API", u)
		}
	})
}

func TestRowsCountAgainstTheMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const small = 9 // a correlation ID
		started, next := make(chan int32, 10), make(chan struct{})
		m := inMemory(t, protocol.Limits{TotalInFlightBytes: 1 << 20, TotalPlainBytes: 1 << 20}, computing(kmsg.Fetch, started, next))
		tooWide := m.dial(t)
		tooWide.offer(frame(wideFetch(3000), 10))
		tooWide.closed()

		// Each frame has about 10 KB, and two of the requests fit.
		for id := range int32(4) {
			m.dial(t).offer(frame(wideFetch(400), id))
		}
		m.dial(t).offer(frame(wideFetch(4), small))
		expectStarted(t, started, 0, 1, small)
		next <- struct{}{}
		expectStarted(t, started, 2)
	})
}

func TestLongPollGivesWayToWaitingRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var polls atomic.Int32
		poll := protocol.API{Key: kmsg.Fetch.Int16(), Start: func(_ context.Context, r *protocol.Request) protocol.FinishFunc {
			polls.Add(1)
			return func(ctx context.Context) (protocol.Reply, error) {
				select {
				case <-r.MemoryWanted():
				case <-ctx.Done():
				}
				return protocol.Reply{}, nil
			}
		}}
		m := inMemory(t, protocol.Limits{TotalPlainBytes: 1 << 20}, poll)
		var counts []int32
		for range 3 {
			m.dial(t).offer(frame(wideFetch(600), 1))
		}
		for range 3 {
			counts = append(counts, polls.Load())
			time.Sleep(time.Second)
			synctest.Wait()
		}
		if want := []int32{1, 2, 3}; !slices.Equal(counts, want) {
			t.Errorf("%v polls had begun in each second, want %v", counts, want)
		}
	})
}

func TestOverdueConnectionIsServedTheNextTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const holder, waiter = 1, 2 // correlation IDs
		overdue := make(chan bool, 1)
		api := protocol.API{Key: kmsg.Fetch.Int16(), Start: func(_ context.Context, r *protocol.Request) protocol.FinishFunc {
			return func(context.Context) (protocol.Reply, error) {
				if r.Header.CorrelationID == holder {
					time.Sleep(15 * time.Second)
				} else {
					overdue <- r.Overdue()
				}
				return protocol.Reply{}, nil
			}
		}}
		m := inMemory(t, protocol.Limits{TotalPlainBytes: 1 << 20}, api)
		holding, waiting := m.dial(t), m.dial(t)
		for i, want := range []bool{true, false, true} {
			holding.offer(frame(wideFetch(600), holder))
			waiting.offer(frame(wideFetch(600), waiter))
			if got := <-overdue; got != want {
				t.Errorf("request %d is overdue: %v, want %v", i, got, want)
			}
		}
	})
}

func TestConnectionsWaitForMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var memory atomic.Int64
		memory.Store(2 * 64 << 10)
		m, started := newMemory(), make(chan int32, 10)
		server := serve(t, protocol.Config{
			Listeners: []protocol.Listener{m.listener()}, APIs: []protocol.API{computing(kmsg.Metadata, started, nil)},
			ConnectionMemory: memory.Load,
		})
		for id := range int32(3) {
			m.dial(t).offer(frame(metadataRequest(), id))
		}
		expectStarted(t, started, 0, 1)
		if u := server.Usage(); server.ConnectionBytes() != memory.Load() || u.ShortOfConnections.IsZero() {
			t.Errorf("got %+v, want two connections and a shortage", u)
		}
		memory.Add(64 << 10)
		time.Sleep(time.Second)
		expectStarted(t, started, 2)
	})
}

func TestNewConnectionReplacesAnIdleOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, started := newMemory(), make(chan int32, 10)
		serve(t, protocol.Config{
			Listeners: []protocol.Listener{m.listener()}, APIs: []protocol.API{computing(kmsg.Metadata, started, nil), produce(nil)},
			ConnectionMemory: func() int64 { return 2 * 64 << 10 },
		})
		busy, idle := m.dial(t), m.dial(t)
		m.dial(t).offer(frame(metadataRequest(), 1))
		for range 4 {
			time.Sleep(time.Second)
			call[*kmsg.ProduceResponse](busy, produceRequest(-1, 10))
		}
		expectStarted(t, started)
		time.Sleep(2 * time.Second)
		expectStarted(t, started, 1)
		idle.closed()
		call[*kmsg.ProduceResponse](busy, produceRequest(-1, 10))
	})
}

func TestUnreadResponsesAreBoundedWithoutCharge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit, clients = 8 << 20, 30
		var now, most atomic.Int32
		m := newMemory()
		server := serve(t, protocol.Config{
			Listeners: []protocol.Listener{m.listener()}, Limits: protocol.Limits{TotalPlainBytes: limit},
			APIs: []protocol.API{replying(func(r *protocol.Request) (protocol.Reply, error) {
				uncharged := &protocol.Request{Header: r.Header, Message: r.Message, Conn: r.Conn}
				return charging(largeAnswer, &now, &most).Start(t.Context(), uncharged)(t.Context())
			})},
		})
		for range clients {
			m.dial(t).offer(frame(metadataRequest(), 1))
		}
		if held, u := now.Load(), server.Usage(); held < 3 || held > 5 || u.ShortOfRequests.IsZero() {
			t.Errorf("%d responses of 1 MiB are held within 8 MiB, with %+v", held, u)
		}
	})
}
