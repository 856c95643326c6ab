package push_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func hangUp(context.Context) (protocol.Reply, error) { return protocol.Reply{Close: true}, nil }

// lossy loses every third request, and the response to every other third.
func lossy() interceptor {
	var requests atomic.Int64
	return func(ctx context.Context, r *protocol.Request, start protocol.StartFunc) protocol.FinishFunc {
		switch requests.Add(1) % 3 {
		case 1:
			return start(ctx, r)
		case 2:
			return hangUp
		}
		finish := start(ctx, r)
		return func(ctx context.Context) (protocol.Reply, error) {
			_, _ = finish(ctx)
			return hangUp(ctx)
		}
	}
}

// slowly makes each request take some time, so that a copy can be disturbed.
func slowly(ctx context.Context, r *protocol.Request, start protocol.StartFunc) protocol.FinishFunc {
	time.Sleep(300 * time.Millisecond)
	return start(ctx, r)
}

func (s *site) transactions(topic string, n int) {
	for i := range n {
		s.begin(topic, numbered(fmt.Sprint(i, "-"), 3)...)(i%4 != 3)
	}
}

func TestLostRequestsAndResponses(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create kept moved -c max.message.bytes=300")
		w.kaas.transactions("kept", 10)
		w.kaas.transactions("moved", 10)
		w.kafka.intercept(kmsg.Produce, lossy())
		w.kafka.intercept(kmsg.WriteTxnMarkers, lossy())
		w.push("--new-offsets moved", 0, "kept 1 24 16 0 same", "moved 1 24 0 0 new")
		w.wantSame("kept")
		w.compare("moved", false)
	})
}

// hold closes the connection of the next request, and returns a function that delivers the request.
func (s *site) hold(key kmsg.Key, skip int64) (deliver func()) {
	held := make(chan []byte, 1)
	var (
		requests atomic.Int64
		version  int16
	)
	s.intercept(key, func(ctx context.Context, r *protocol.Request, start protocol.StartFunc) protocol.FinishFunc {
		if requests.Add(1) != skip+1 {
			return start(ctx, r)
		}
		version = r.Message.GetVersion()
		held <- r.Message.AppendTo(nil)
		return hangUp
	})
	return func() {
		body, request := <-held, key.Request()
		request.SetVersion(version)
		must.Succeed(s.t, request.ReadFrom(body))
		_, err := s.client.Broker(1).Request(s.t.Context(), request)
		must.Succeed(s.t, err)
	}
}

func TestALateBatchIsDiscarded(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create orders")
		w.kaas.write("orders", "a", "b")
		w.kafka.ends("orders")
		deliver := w.kafka.hold(kmsg.Produce, 0)
		w.push("", 0)
		w.kaas.write("orders", "c")
		w.push("", 0)
		deliver()
		w.wantSame("orders")
	})
}

func TestLateMarkersAreFenced(t *testing.T) {
	// The first request only asks for the ACL, the second has one marker, and the third the others.
	for _, skip := range []int64{1, 2} {
		t.Run(fmt.Sprint("request ", skip+1), func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.both("topics create orders")
				w.kaas.begin("orders", "x", "y", "z")(kgo.TryAbort)
				w.kafka.ends("orders")
				deliver := w.kafka.hold(kmsg.WriteTxnMarkers, skip)
				result := w.pushBeside(30*time.Second, "--follow")
				time.Sleep(15 * time.Second)
				deliver()
				w.kaas.write("orders", "a")
				expect(w.t, <-result, 0)
				w.wantSame("orders")
			})
		})
	}
}

func TestAStrayMarkerMovesOffsetsAndLosesNothing(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create orders")
		w.kaas.write("orders", "a")
		result := w.pushBeside(time.Minute, "--follow")
		time.Sleep(10 * time.Second)
		// It arrives between the command's last look and its next batch.
		w.kafka.intercept(kmsg.Produce, slowly)
		w.kaas.write("orders", "b", "c")
		time.Sleep(250 * time.Millisecond)
		stray := kmsg.WriteTxnMarkersRequest{Markers: []kmsg.WriteTxnMarkersRequestMarker{{
			ProducerID: 1 << 40, Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: "orders", Partitions: []int32{0}}},
		}}}
		_, err := stray.RequestWith(w.t.Context(), w.kafka.client)
		must.Succeed(w.t, err)
		expect(w.t, <-result, 1, "orders-0 has stopped: the record at offset 2 already has offset 3", "--new-offsets")
		w.kaas.write("orders", "d")
		w.push("--new-offsets orders", 0, "orders has new offsets")
		w.kafka.wantLog("orders", "0:a 2:b 3:c 4:d")
	})
}

func TestASecondCommandTakesOver(t *testing.T) {
	for _, delay := range []time.Duration{0, time.Second, 5 * time.Second} {
		t.Run(delay.String(), func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.kaas.do("topics create orders")
				w.kaas.transactions("orders", 20)
				w.kafka.intercept(kmsg.Produce, slowly)
				first := w.pushBeside(5*time.Minute, "")
				time.Sleep(delay)
				winner, loser := w.pushFor(5*time.Minute, ""), <-first
				if delay == 0 && loser.Code == 0 {
					winner, loser = loser, winner
				}
				expect(w.t, winner, 0)
				expect(w.t, loser, 1, "another kaas mirror push has taken over", "let it finish")
				w.wantSame("orders")
			})
		})
	}
}

func TestAnotherProducerOnTheTargetStopsThePartition(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders other")
		w.kaas.write("orders", "a")
		result := w.pushBeside(30*time.Second, "--follow")
		time.Sleep(10 * time.Second)
		w.kafka.write("orders", "forgotten")
		time.Sleep(5 * time.Second)
		w.kaas.write("orders", "b")
		w.kaas.write("other", "c")
		expect(w.t, <-result, 1, "orders-0 has stopped: the logs have diverged", "orders 1 1 0 - stopped", "other 1 1 0 0 same", "at least 0 left")
		w.kafka.wantLog("orders", "0:a 1:forgotten")
		w.wantSame("other")
	})
}

func TestAnOutageEndsTheCommandUnlessItFollows(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders")
		w.kaas.write("orders", "a")
		for _, flags := range []string{"", "--follow"} {
			result := w.pushBeside(time.Minute, "--timeout 10s "+flags)
			time.Sleep(5 * time.Second)
			w.kafka.intercept(kmsg.Produce, func(context.Context, *protocol.Request, protocol.StartFunc) protocol.FinishFunc { return hangUp })
			w.kaas.write("orders", "during"+flags)
			time.Sleep(40 * time.Second)
			w.kafka.intercept(kmsg.Produce, nil)
			if flags == "" {
				expect(w.t, <-result, 1, "gave up after 10s (--timeout)", "not complete")
			} else {
				expect(w.t, <-result, 0, "not complete until")
			}
		}
		w.wantSame("orders")
	})
}

// Each command is interrupted at a random time, while brokers of both clusters crash.
func TestInterruptionsAndCrashes(t *testing.T) {
	testtier.Change(t)
	seeds := 1
	if testtier.Long() {
		seeds = 5
	}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			play(t, setup{targetBrokers: 3}, func(w *world) {
				random := rand.New(rand.NewPCG(seed, 0))
				w.kaas.do("topics create kept moved -c max.message.bytes=200")
				w.kaas.transactions("kept", 25)
				w.kaas.transactions("moved", 25)
				w.kaas.commit("billing", "moved", 51)
				w.kafka.intercept(kmsg.Produce, slowly)
				for range 6 {
					result := w.pushBeside(3*time.Second+time.Duration(random.IntN(9000))*time.Millisecond, "--new-offsets moved")
					time.Sleep(3*time.Second + time.Duration(random.IntN(2000))*time.Millisecond)
					victim := slices.Concat(w.kafka.Processes(), w.kaas.Processes())[random.IntN(4)]
					if victim == w.kaas.Process(1) {
						testcluster.During(time.Second, w.kaas.Crash(1))
					} else {
						testcluster.During(time.Second, w.kafka.Crash(victim.Node))
					}
					expect(w.t, <-result, 1, "!partition 0:")
					time.Sleep(15 * time.Second)
				}
				w.push("--new-offsets moved", 0)
				w.wantSame("kept")
				w.compare("moved", false)
				w.kafka.wantCommitted("billing", "moved", 30)
			})
		})
	}
}
