package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var backgroundCopies = map[string]func(*busyShare, *storage.Partition) error{
	"compaction": func(s *busyShare, p *storage.Partition) error { return p.Compact(s.t.Context()) },
	"move": func(s *busyShare, p *storage.Partition) error {
		other, err := openOther(unknownMount{vfs.NewMem(0)})
		must.Succeed(s.t, err)
		return move(s.fs, p, storage.MoveOptions{Volume: other})
	},
}

func TestBackgroundCopyDelaysNoHeartbeat(t *testing.T) {
	for name, run := range backgroundCopies {
		for _, rate := range []float64{5e6, 50e6} {
			t.Run(fmt.Sprint(name, " at ", rate), func(t *testing.T) {
				playBusyShare(t, func(t *testing.T, s *busyShare) {
					p := s.distinctKeys(8 << 20)
					s.measure(rate)
					took := virtualTime(func() { must.Succeed(t, run(s, p)) })
					longest, carried := s.measure(0)
					if used := float64(carried) / took.Seconds() / rate; longest >= 100*time.Millisecond || used < 0.7 || carried < 15<<20 {
						t.Errorf("%d bytes used %.2f of the bandwidth, and delayed other calls for %v", carried, used, longest)
					}
				})
			})
		}
	}
}

func TestFailedSyncOfAnyPieceLeavesTheLogUnchanged(t *testing.T) {
	for name, run := range backgroundCopies {
		for failing := 1; failing <= 4; failing++ {
			t.Run(fmt.Sprint(name, " ", failing), func(t *testing.T) {
				playBusyShare(t, func(t *testing.T, s *busyShare) {
					p, syncs := s.distinctKeys(896<<10), 0
					want := readKeyed(t, p, 0)
					s.inject(func(op vfs.Op) error {
						if op.Kind == vfs.OpSync && strings.HasSuffix(op.Name, ".log") {
							if syncs++; syncs == failing {
								return syscall.EIO
							}
						}
						if op.Kind == vfs.OpRemove { // the pieces stay, as after a crash
							return syscall.EIO
						}
						return nil
					})
					if err := run(s, p); !errors.Is(err, syscall.EIO) || syncs != failing || !slices.Equal(readKeyed(t, p, 0), want) {
						t.Errorf("after %d syncs: %v", syncs, err)
					}
					s.inject(nil)
					if s.restart(); !slices.Equal(readKeyed(t, s.take("p", nil), 0), want) {
						t.Error("the next leader has other records")
					}
				})
			})
		}
	}
}

func TestCleanerRateLimit(t *testing.T) {
	for name, tc := range map[string]struct {
		meanwhile func(*busyShare, *storage.Partition)
		seconds   float64
		err       error
	}{
		"two reads and a write": {func(*busyShare, *storage.Partition) {}, 12, nil},
		"lifted":                {func(s *busyShare, _ *storage.Partition) { s.engine.SetIOLimits(0, 0) }, 0.5, nil},
		"handed over":           {func(s *busyShare, p *storage.Partition) { _ = p.Handover(s.t.Context()) }, 0.5, storage.ErrClosed},
	} {
		t.Run(name, func(t *testing.T) {
			playBusyShare(t, func(t *testing.T, s *busyShare) {
				p := s.distinctKeys(4 << 20)
				s.engine.SetIOLimits(0, 1<<20)
				time.AfterFunc(time.Second/2, func() { tc.meanwhile(s, p) })
				var err error
				took := virtualTime(func() { err = p.Compact(t.Context()) }).Seconds()
				if !errors.Is(err, tc.err) || took < 0.95*tc.seconds || took > 1.05*tc.seconds {
					t.Errorf("after %.2f s: %v", took, err)
				}
			})
		})
	}
}

func TestCompactReturnsOnAHungVolume(t *testing.T) {
	playBusyShare(t, func(t *testing.T, s *busyShare) {
		p := s.distinctKeys(128 << 10)
		s.inject(func(vfs.Op) error { <-t.Context().Done(); return nil })
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := p.Compact(ctx); !errors.Is(err, storage.ErrStalled) {
			t.Errorf("got %v", err)
		}
	})
}

func TestFailoverCopiesShortTails(t *testing.T) {
	playBusyShare(t, func(t *testing.T, s *busyShare) {
		const partitions = 16
		for i := range partitions {
			p := s.create(fmt.Sprint(i))
			for range 4 {
				appendDurable(t, p, records(t, strings.Repeat("r", 512<<10), 1, 1))
			}
		}
		advance(3 * time.Second)
		s.restart()
		s.measure(0)
		for i := range partitions {
			s.take(fmt.Sprint(i), nil)
		}
		if _, carried := s.measure(0); carried/2 > 16<<20 || carried/2 < 12<<20 {
			t.Errorf("the takeovers have read and written %d bytes", carried)
		}
	})
}

func TestConcurrentTakeoversDelayNoHeartbeat(t *testing.T) {
	playBusyShare(t, func(t *testing.T, s *busyShare) {
		const partitions, rate = 20, 2e6
		for i := range partitions {
			appendDurable(t, s.create(fmt.Sprint(i)), records(t, strings.Repeat("r", 512<<10), 1, 1))
		}
		s.restart()
		s.measure(rate)
		var takeovers sync.WaitGroup
		for i := range partitions {
			takeovers.Go(func() {
				last := time.Now()
				note := func(int, int) {
					if time.Since(last) > 2*time.Second {
						t.Errorf("takeover %d has shown no progress for %v", i, time.Since(last))
					}
					last = time.Now()
				}
				s.take(fmt.Sprint(i), note)
				note(0, 0)
			})
		}
		took := virtualTime(takeovers.Wait)
		if longest, carried := s.measure(0); longest > 600*time.Millisecond || float64(carried) < 0.9*rate*took.Seconds() || carried < 20<<20 {
			t.Errorf("%d bytes in %v have delayed other calls for %v", carried, took, longest)
		}
	})
}

func TestJournalIsShortAndItsScanIsProgress(t *testing.T) {
	playBusyShare(t, func(t *testing.T, s *busyShare) {
		s.engine.EnableJournal("a")
		idle, busy := s.create("idle"), s.create("busy")
		appendDurable(t, idle, records(t, "keeps the first file", 1, 1))
		b := records(t, strings.Repeat("r", 30<<10), 1, 1)
		for range 900 {
			appendDurable(t, busy, b)
			synctest.Wait()
		}
		s.restart()
		s.measure(1e6)
		last, silent := time.Now(), time.Duration(0)
		note := func(int, int) { last, silent = time.Now(), max(silent, time.Since(last)) }
		s.take("idle", note)
		note(0, 0)
		if longest, scanned := s.measure(0); scanned > 20<<20 || scanned < 5<<20 || silent > 3*time.Second || longest > 1500*time.Millisecond {
			t.Errorf("the takeover has read %d bytes, delayed other calls for %v, and shown no progress for %v", scanned, longest, silent)
		}
	})
}

func TestFloodQueuesInTheEngine(t *testing.T) {
	playBusyShare(t, func(t *testing.T, s *busyShare) {
		ctx, stop := context.WithCancel(t.Context())
		small, logs := s.create("small"), s.flood(ctx, 1e6)
		if waiting, cause := s.volume.Saturation(); !waiting || cause != "" {
			t.Errorf("at first, waiting is %t and the cause %q", waiting, cause)
		}
		time.Sleep(30 * time.Second)
		if longest, carried := s.measure(1e6); longest > 600*time.Millisecond || carried < 0.95*30e6 {
			t.Errorf("%d bytes have delayed other calls for %v", carried, longest)
		}
		if _, cause := s.volume.Saturation(); cause != "1.0 MB/s, 100% of it for produce" {
			t.Errorf("the cause is %q", cause)
		}
		// A flooded partition has its turn every 5 s.
		for size, limit := range map[int]time.Duration{10: 600 * time.Millisecond, 80 << 10: 2500 * time.Millisecond} {
			if took := virtualTime(func() { appendDurable(t, small, records(t, strings.Repeat("s", size), 1, 1)) }); took > limit {
				t.Errorf("%d bytes took %v", size, took)
			}
		}
		for _, p := range logs[:3] {
			if took := virtualTime(func() { must.Succeed(t, p.Handover(t.Context())) }); took > 2500*time.Millisecond {
				t.Errorf("a handover took %v", took)
			}
		}
		stop()
		time.Sleep(20 * time.Second)
		if waiting, cause := s.volume.Saturation(); waiting || cause != "" {
			t.Errorf("afterwards, waiting is %t and the cause %q", waiting, cause)
		}
	})
}

func TestFloodOfSmallBatchesQueuesInTheEngine(t *testing.T) {
	for _, size := range []int{16 << 10, 48 << 10} {
		playBusyShare(t, func(t *testing.T, s *busyShare) {
			s.engine.EnableJournal("a")
			s.floodWith(t.Context(), 1e6, 200, size)
			time.Sleep(10 * time.Second)
			if longest, carried := s.measure(0); longest > 700*time.Millisecond || carried < 9e6 {
				t.Errorf("%d bytes in batches of %d have delayed other calls for %v", carried, size, longest)
			}
		})
	}
}

func TestLargeBatchDoesNotStarveInAFloodOfSmallOnes(t *testing.T) {
	for _, journaled := range []bool{false, true} {
		playBusyShare(t, func(t *testing.T, s *busyShare) {
			if journaled {
				s.engine.EnableJournal("a")
			}
			forSmall, forLarge := s.create("small"), s.create("large")
			s.floodWith(t.Context(), 1e6, 200, 16<<10)
			appendTo := func(p *storage.Partition, size int) time.Duration {
				return virtualTime(func() { appendDurable(t, p, records(t, strings.Repeat("r", size), 1, 1)) })
			}
			small := appendTo(forSmall, 16<<10)
			large := appendTo(forLarge, 900<<10)
			t.Logf("journaled: %t; 16 KiB took %v, and 900 KiB %v", journaled, small, large)
			if large > 3*small {
				t.Error("the large batch took more than three times as long")
			}
			s.measure(0)
		})
	}
}

func TestPiecesStartSmallAfterIdleTime(t *testing.T) {
	playBusyShare(t, func(t *testing.T, s *busyShare) {
		p := s.distinctKeys(2 << 20)
		must.Succeed(t, p.Compact(t.Context()))
		advance(5 * time.Second)
		s.measure(5e6)
		must.Succeed(t, p.Compact(t.Context()))
		if longest, carried := s.measure(0); longest >= 100*time.Millisecond || carried < 3<<20 {
			t.Errorf("%d bytes have delayed other calls for %v", carried, longest)
		}
	})
}

func TestQueuedCommitsTimeOutOnlyWhileTheVolumeHangs(t *testing.T) {
	playBusyShare(t, func(t *testing.T, s *busyShare) {
		logs := s.flood(t.Context(), 1e6)
		s.measure(1e5) // a round of all partitions now outlasts the deadline
		expect := func(after time.Duration, want error) {
			advance(after)
			for _, p := range logs {
				if !errors.Is(p.Err(), want) {
					t.Errorf("%s has the error %v, want %v", p.Label(), p.Err(), want)
				}
			}
		}
		expect(2*time.Minute, nil)
		s.inject(func(vfs.Op) error { <-t.Context().Done(); return nil })
		expect(33*time.Second, storage.ErrStalled) // the sync in flight still completes, within 3 s
	})
}

func TestFailoverPausesOnlyAFlood(t *testing.T) {
	playBusyShare(t, func(t *testing.T, s *busyShare) {
		p := s.create("calm")
		s.failingOver.Store(true)
		advance(3 * time.Second)
		if took := virtualTime(func() { appendDurable(t, p, records(t, strings.Repeat("c", 256<<10), 1, 1)) }); took > 0 {
			t.Errorf("without a flood, a commit took %v", took)
		}
		s.failingOver.Store(false)
		s.flood(t.Context(), 1e6)
		s.failingOver.Store(true)
		paused := 0
		for range 25 {
			advance(time.Second)
			if _, carried := s.measure(1e6); carried < 256<<10 {
				paused++
			}
		}
		if paused < 9 || paused > 10 {
			t.Errorf("the flood has paused for %d s", paused)
		}
	})
}

func TestQuiesceEmptiesTheQueueOnlyBriefly(t *testing.T) {
	playBusyShare(t, func(t *testing.T, s *busyShare) {
		s.flood(t.Context(), 2e6)
		if queue := s.volume.QueueTime(); queue < 200*time.Millisecond || queue > 500*time.Millisecond {
			t.Errorf("the queue is estimated at %v", queue)
		}
		var held, resumed int64
		s.volume.Quiesce(t.Context(), func() {
			s.measure(2e6)
			time.Sleep(time.Second)
			_, held = s.measure(2e6)
			time.Sleep(2 * time.Second)
			_, resumed = s.measure(2e6)
		})
		if held > 32<<10 || resumed < 2e6 {
			t.Errorf("beside a probe that hangs, %d bytes were sent at first, and then %d", held, resumed)
		}
		s.inject(func(vfs.Op) error { <-t.Context().Done(); return nil })
		time.Sleep(time.Second)
		s.volume.Quiesce(t.Context(), func() { t.Error("the probe ran although commits hang") })
	})
}

func TestSaturationWithoutCommits(t *testing.T) {
	playBusyShare(t, func(t *testing.T, s *busyShare) {
		p := s.distinctKeys(8 << 20)
		s.measure(2e5)
		s.flows.Go(func() { _ = p.Compact(t.Context()) })
		time.Sleep(38 * time.Second)
		if _, cause := s.volume.Saturation(); cause != "0.2 MB/s, 100% of it for compaction" {
			t.Errorf("the cause is %q", cause)
		}
		s.inject(func(vfs.Op) error { <-t.Context().Done(); return nil })
		time.Sleep(15 * time.Second)
		if waiting, cause := s.volume.Saturation(); waiting {
			t.Errorf("a volume that hangs is saturated: %q", cause)
		}
	})
}
