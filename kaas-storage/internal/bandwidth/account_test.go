package bandwidth

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// classes runs one large transfer of each class of work.
var classes = map[string]func(ctx context.Context, a *Account, transfer func()){
	"commit": func(ctx context.Context, a *Account, transfer func()) {
		c := &Commit{Bytes: maxGate, Queue: commitQueue}
		a.BeginCommit(ctx.Done(), c)
		transfer()
		a.EndCommit(c, true)
	},
	"copy": func(ctx context.Context, a *Account, transfer func()) {
		_ = a.Copy(ctx, maxGate, commitQueue, func(bool) {}, func() error { transfer(); return nil })
	},
	"read": func(_ context.Context, a *Account, transfer func()) { a.Read(Demanded, maxGate, transfer) },
	"background": func(ctx context.Context, a *Account, transfer func()) {
		_ = a.Background(ctx, Compaction)(maxGate, func() error { transfer(); return nil })
	},
}

func TestPauseEndsAlsoIfItsCallerHangs(t *testing.T) {
	for name, run := range classes {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := NewAccount(false)
				go a.Quiesce(t.Context(), func() { <-t.Context().Done() })
				synctest.Wait()
				began := time.Now()
				run(t.Context(), a, func() {})
				if waited := time.Since(began); waited != maxPause {
					t.Errorf("waited for %v, want %v", waited, maxPause)
				}
			})
		})
	}
}

func TestCommitThatBecomesUrgentLeavesItsPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := NewAccount(false)
		defer pause(a.commits)()
		c := &Commit{Bytes: maxGate, Queue: commitQueue, Urgent: new(Urgency)}
		time.AfterFunc(maxPause/3, func() { a.SetUrgent(c.Urgent, true) })
		began := time.Now()
		a.BeginCommit(t.Context().Done(), c)
		defer a.EndCommit(c, true)
		if waited := time.Since(began); waited != maxPause/3 {
			t.Errorf("waited for %v, want %v", waited, maxPause/3)
		}
	})
}

func TestPausesOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := NewAccount(false)
		first, second := pause(a.commits, &a.background), pause(a.commits, &a.background)
		first()
		first()
		time.AfterFunc(time.Second, second)
		var transfers sync.WaitGroup
		began := time.Now()
		for _, name := range []string{"commit", "background"} {
			transfers.Go(func() {
				classes[name](t.Context(), a, func() {})
				if waited := time.Since(began); waited != time.Second {
					t.Errorf("%s waited for %v, want the second of the longer pause", name, waited)
				}
			})
		}
		transfers.Wait()
	})
}

func TestTransferThatHangsBlocksNoOther(t *testing.T) {
	timeouts := map[string]time.Duration{
		"commit": windowHangTimeout, "copy": windowHangTimeout, "read": minGateHangTimeout, "background": minGateHangTimeout,
	}
	for name, run := range classes {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := NewAccount(false)
				go run(t.Context(), a, func() { <-t.Context().Done() })
				synctest.Wait()
				began := time.Now()
				run(t.Context(), a, func() {})
				if waited := time.Since(began); waited != timeouts[name] {
					t.Errorf("waited for %v, want %v", waited, timeouts[name])
				}
			})
		})
	}
}

func TestLongQueueOnASlowServerIsNoHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWindow()
		commits := make([]Commit, 4)
		for i := range commits {
			commits[i] = Commit{Bytes: 100 << 10, Queue: commitQueue}
			w.enter(&commits[i])
		}
		for i := range commits {
			time.Sleep(windowHangTimeout - time.Second)
			if w.queueTime() == 0 {
				t.Fatalf("commit %d has stopped counting", i)
			}
			w.leave(&commits[i], true)
		}
	})
}

func TestHangIsNoticedBesideOtherTraffic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWindow()
		w.enter(&Commit{Bytes: 100 << 10, Queue: commitQueue})
		for began := time.Now(); time.Since(began) <= windowHangTimeout; {
			c := &Commit{Bytes: 16 << 10, Queue: commitQueue}
			w.enter(c)
			time.Sleep(300 * time.Millisecond)
			w.leave(c, true)
		}
		if queue := w.queueTime(); queue != 0 {
			t.Errorf("the commit that hangs still counts for %v", queue)
		}
	})
}
