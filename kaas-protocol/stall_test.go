package protocol_test

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// slowSection calls its hooks before each read and before its release.
type slowSection struct {
	*section

	reading, releasing func()
}

func (s slowSection) ReadAt(p []byte, offset int64) (int, error) {
	s.reading()
	return s.section.ReadAt(p, offset)
}

func (s slowSection) Release() {
	s.releasing()
	s.section.Release()
}

func fetching(reply func(context.Context, *protocol.Request) (protocol.Reply, error)) protocol.API {
	api := replyingWith(reply)
	api.Key, api.Pipelined = 1, true
	return api
}

func TestReadThatHangsClosesItsConnection(t *testing.T) {
	for _, where := range []string{"handler", "section", "release"} {
		t.Run(where, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const budget = 1 << 20
				resumed := make(chan struct{})
				hangIn := func(place string) func() {
					return func() {
						if place == where {
							<-resumed
						}
					}
				}
				before, after := memorySection([]byte("before")), memorySection([]byte("after"))
				stuck := slowSection{memorySection([]byte("stuck")), hangIn("section"), hangIn("release")}
				var finished atomic.Int32
				m := newMemory()
				server := serve(t, protocol.Config{
					Listeners: []protocol.Listener{m.listener()}, Limits: protocol.Limits{TotalPlainBytes: budget},
					APIs: []protocol.API{fetching(func(ctx context.Context, r *protocol.Request) (protocol.Reply, error) {
						if finished.Add(1) > 1 {
							return fetchAnswer(), r.Charge(ctx, budget/2)
						}
						_ = r.Charge(ctx, budget)
						if err := r.Guard(ctx, hangIn("handler")); (err != nil) != (where == "handler") {
							t.Errorf("Guard returned %v", err)
						}
						return fetchAnswer(before, stuck, after), nil
					})},
				})
				client, began := m.dial(t), time.Now()
				client.send(fetchRequest())
				client.send(fetchRequest())
				_ = client.conn.SetReadDeadline(began.Add(time.Minute))
				if _, err := io.Copy(io.Discard, client.conn); err != nil || time.Since(began) != 6*time.Second {
					t.Errorf("closed after %v: %v", time.Since(began), err)
				}
				if synctest.Wait(); finished.Load() != 2 || stuck.released.Load() != 0 {
					t.Errorf("%d requests are finished, and the section in use is released %d times", finished.Load(), stuck.released.Load())
				}
				if where == "section" && (before.released.Load() != 1 || after.released.Load() != 1) {
					t.Error("the other sections are still held")
				}
				call[*kmsg.FetchResponse](m.dial(t), fetchRequest()) // needs the memory of the first
				if server.Close(); time.Since(began) != 6*time.Second {
					t.Errorf("the next request and Close ended after %v", time.Since(began))
				}
				close(resumed)
				synctest.Wait()
				for _, s := range []*section{before, stuck.section, after} {
					if s.released.Load() != 1 {
						t.Errorf("section %q is released %d times", s.bytes, s.released.Load())
					}
				}
			})
		})
	}
}

func TestReplacedWriterIsNotReplacedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := func() { time.Sleep(time.Minute) }
		stuck := slowSection{memorySection([]byte("stuck")), hang, hang}
		var reads atomic.Int32
		client := inMemory(t, protocol.Limits{}, fetching(func(ctx context.Context, r *protocol.Request) (protocol.Reply, error) {
			if err := r.Guard(ctx, func() { reads.Add(1) }); err != nil {
				return protocol.Reply{}, err
			}
			return fetchAnswer(stuck), nil
		})).dial(t)
		client.send(fetchRequest())
		client.send(fetchRequest())
		if time.Sleep(3 * time.Minute); reads.Load() != 1 || stuck.released.Load() != 1 {
			t.Errorf("%d requests have read, and the section is released %d times", reads.Load(), stuck.released.Load())
		}
	})
}

func TestSlowFileAndSlowClientKeepTheirConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 1 << 20
		slow := slowSection{memorySection(random(size)), func() { time.Sleep(4900 * time.Millisecond) }, func() {}}
		client := inMemory(t, protocol.Limits{}, fetching(func(context.Context, *protocol.Request) (protocol.Reply, error) {
			return fetchAnswer(slow), nil
		})).dial(t)
		client.send(fetchRequest())
		_ = client.conn.SetReadDeadline(time.Time{})
		for read := 0; read < size; read += size / 4 {
			time.Sleep(20 * time.Second)
			if _, err := io.CopyN(io.Discard, client.conn, size/4); err != nil {
				t.Fatalf("after %d bytes: %v", read, err)
			}
		}
	})
}

func TestStalledReadsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const maxStalled = 1000
		resumed := make(chan struct{})
		m := inMemory(t, protocol.Limits{}, fetching(func(ctx context.Context, r *protocol.Request) (protocol.Reply, error) {
			return fetchAnswer(), r.Guard(ctx, func() { <-resumed })
		}))
		for range maxStalled {
			m.dial(t).send(fetchRequest())
		}
		time.Sleep(time.Minute)
		last := m.dial(t)
		last.send(fetchRequest())
		time.Sleep(time.Minute + time.Second/2) // between two looks of the watchdog
		close(resumed)
		last.receive()
	})
}
