package fetcher_test

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
)

func TestCopiesBatches(t *testing.T) {
	for name, adjust := range map[string]func(*mock){
		"by id":            func(*mock) {},
		"Fetch v11":        func(m *mock) { m.version = 11 },
		"without ids":      func(m *mock) { m.id = uuid.Nil },
		"without sessions": func(m *mock) { m.noSessions = true },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(b *bench) {
				m := b.source(3)
				adjust(m)
				m.write(0, 3, 10)
				m.follow(nil)
				m.change(func() { m.epoch++; m.logs[0].end += 100 })
				m.write(0, 1, 10)
				m.write(1, 2, 10)
				pass(3 * time.Second)
				m.expectEqual()
				m.follow(nil)
				m.expectEqual()
			})
		})
	}
}

func TestIdlePartitionsAreNotListed(t *testing.T) {
	run(t, func(b *bench) {
		m := b.source(20)
		m.follow(nil)
		m.change(func() { m.listed = 0 })
		m.write(7, 1, 10)
		pass(time.Minute)
		if m.expectEqual(); m.seen().listed != 1 {
			b.Errorf("requests listed %d partitions, want 1", m.seen().listed)
		}
	})
}

func TestResumesAfterFailedCommit(t *testing.T) {
	run(t, func(b *bench) {
		m := b.mirrored()
		first := m.local(0)
		b.onSync.Store(new(func(string) error { b.onSync.Store(nil); return syscall.EIO }))
		m.write(0, 2, 10)
		pass(5 * time.Second)
		if m.expectEqual(); m.local(0) == first {
			b.Error("the partition was not taken over again")
		}
	})
}

func TestLogStartFollowsLate(t *testing.T) {
	run(t, func(b *bench) {
		m := b.mirrored()
		expect := func(after time.Duration, want int64) {
			b.Helper()
			if pass(after); m.progress(0).LogStart != want {
				b.Fatalf("%+v, want log start %d", m.progress(0), want)
			}
		}
		m.change(func() { m.logs[0].start = 3 })
		expect(9*time.Minute, 0)
		m.change(func() { m.logs[0].start = 5 })
		expect(61*time.Second, 3)
		m.mark(func(row *assignment.Mirror) { row.State = assignment.Promoting })
		expect(0, 5)
	})
}

func TestLogStartPassesLogEnd(t *testing.T) {
	for name, start := range map[string]int64{"inside a batch": 9, "between batches": 10, "empty source": 12} {
		t.Run(name, func(t *testing.T) {
			run(t, func(b *bench) {
				m := b.mirrored()
				m.unobserved(func() {
					m.write(0, 3, 10)
					m.change(func() { m.logs[0].start = start })
				})
				if m.expectEqual(); m.progress(0).LogStart != start {
					b.Errorf("%+v", m.progress(0))
				}
			})
		})
	}
}

func TestMissedTombstones(t *testing.T) {
	run(t, func(b *bench) {
		m := b.source(1)
		writeAfterGap := func() {
			pass(time.Minute)
			m.change(func() { m.logs[0].end += 2 })
			m.write(0, 1, 10)
			pass(time.Second)
		}
		m.write(0, 1, 10)
		m.follow(map[string]string{"cleanup.policy": "compact", "delete.retention.ms": "30000"})
		writeAfterGap() // an idle partition is not behind
		m.expectEqual()
		m.unobserved(writeAfterGap)
		m.expectStopped("delete.retention.ms", "")
	})
}

func TestPromotesWithoutSource(t *testing.T) {
	run(t, func(b *bench) {
		m, forgotten := b.mirrored(), b.mirrored()
		b.network.Host(m.advertised).Kill()
		m.mark(func(row *assignment.Mirror) { row.State = assignment.Promoted })
		if p := m.progress(0); p.Following || p.PromotedOffset != 6 || p.Waiting+p.Failure != "" {
			b.Errorf("%+v", p)
		}
		forgotten.mark(func(row *assignment.Mirror) { *row = assignment.Mirror{} })
		forgotten.write(0, 1, 10)
		pass(time.Second)
		if p := forgotten.local(0); p.Following() || p.Offsets().LogEnd != 6 {
			b.Errorf("without a mirror: %+v", p.Mirror())
		}
	})
}

func TestLocalRecordsAreNotTheSources(t *testing.T) {
	run(t, func(b *bench) {
		m := b.source(1)
		m.noSessions = true // each reply has the partition
		m.follow(nil)
		must.Succeed(b.T, m.local(0).Promote(b.Context()))
		storagetest.Append(b, m.local(0), storagetest.Records(b, "local", 1, 1))
		if pass(time.Second); m.progress(0).SourceHighWatermark != 0 {
			b.Errorf("%+v", m.progress(0))
		}
	})
}

func TestRateLimitAndRotation(t *testing.T) {
	run(t, func(b *bench) {
		m := b.source(3)
		m.noSessions = true
		m.define(func(d *policy.Mirror) { d.MaxBytesPerSecond = 25_000 })
		for partition := range 3 {
			m.write(partition, 40, 3000)
		}
		m.follow(nil)
		if pass(6 * time.Second); m.seen().sent < 175_000 || m.seen().sent > 225_000 || !slices.Equal(m.seen().served[:6], []int32{0, 1, 2, 0, 1, 2}) {
			b.Errorf("%d bytes in eight seconds, of partitions %v", m.seen().sent, m.seen().served)
		}
		pass(10 * time.Second)
		m.expectEqual()
	})
}

func TestObeysThrottleTime(t *testing.T) {
	run(t, func(b *bench) {
		m := b.mirrored()
		m.change(func() { m.fetches, m.throttle = 0, 20_000 })
		if pass(15 * time.Second); m.seen().fetches > 1 || m.progress(0).Behind < 10*time.Second {
			b.Errorf("%d fetches, %+v", m.seen().fetches, m.progress(0))
		}
	})
}

func TestSlowCommits(t *testing.T) {
	run(t, func(b *bench) {
		m := b.source(2)
		m.follow(nil)
		resume := make(chan struct{})
		b.onSync.Store(new(func(path string) error {
			if strings.Contains(path, "/0/") {
				<-resume
			}
			return nil
		}))
		m.write(0, 20, 1_000_000)
		pass(time.Second)
		if taken := m.local(0).Offsets().LogEnd / 2; taken != 16 {
			b.Errorf("%d batches are uncommitted, want two replies of 8", taken)
		}
		m.write(1, 1, 10)
		if pass(50 * time.Millisecond); m.progress(1).HighWatermark != 2 {
			b.Error("the other partition is delayed")
		}
		close(resume)
		pass(50 * time.Millisecond) // much less than a long poll
		m.expectEqual()
	})
}
