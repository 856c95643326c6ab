package active_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
)

func TestConfirm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 1)
		defer w.end()
		var began, completed atomic.Int64
		var lost atomic.Bool
		gone := errors.New("the claim is gone")
		w.startTerm(active.Options{Check: func() error {
			began.Add(1)
			time.Sleep(time.Second)
			completed.Add(1)
			if lost.Load() {
				return gone
			}
			return nil
		}})
		time.Sleep(time.Second)
		o, ctx := w.present(), t.Context()

		for _, c := range []struct {
			node        int32
			incarnation int64
			want        error
		}{{0, 0, active.ErrReplaced}, {0, 2, active.ErrNotJoined}, {3, 1, active.ErrNotJoined}, {0, 1, nil}} {
			if _, err := o.Confirm(ctx, c.node, c.incarnation); !errors.Is(err, c.want) {
				t.Errorf("broker %d/%d: got %v, want %v", c.node, c.incarnation, err, c.want)
			}
		}

		before := began.Load()
		var asking sync.WaitGroup
		ask := func() {
			earlier := began.Load()
			if v, err := o.Confirm(ctx, 0, 1); err != nil || v != w.assignments.Current().Version {
				t.Errorf("got %v, %v", v, err)
			}
			if completed.Load() <= earlier {
				t.Error("answered after a check that began before the question")
			}
		}
		asking.Go(ask)
		synctest.Wait()
		for range 8 {
			asking.Go(ask) // the running check began too early to count for them
		}
		asking.Wait()
		if checks := began.Load() - before; checks != 2 {
			t.Errorf("%d checks for 9 questions, want 2", checks)
		}

		short, cancel := context.WithTimeout(ctx, time.Millisecond)
		defer cancel()
		if _, err := o.Confirm(short, 0, 1); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
		time.Sleep(time.Second)
		lost.Store(true)
		if _, err := o.Confirm(ctx, 0, 1); !errors.Is(err, active.ErrEnded) || !errors.Is(err, gone) {
			t.Errorf("got %v", err)
		}
		synctest.Wait()
		if err := w.outcome(); !errors.Is(err, gone) {
			t.Errorf("the controller ended with %v", err)
		}
		if _, err := o.Join(active.Hello{Node: 5}); !errors.Is(err, active.ErrEnded) {
			t.Errorf("got %v", err)
		}
	})
}

// TestApplied: Applied waits only for live brokers.
func TestApplied(t *testing.T) {
	play(t, 1, 3, func(t *testing.T, w *world) {
		wait := func(want error) {
			t.Helper()
			w.addTopic(fmt.Sprint("new at ", time.Now()), 1)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := w.present().Applied(ctx, w.assignments.Current().Version); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		wait(nil)
		w.broker(1).set(frozen, true)
		wait(context.DeadlineExceeded)
		time.Sleep(5 * time.Second) // now it is dead
		wait(nil)
		w.broker(2).set(frozen, true)
		time.AfterFunc(500*time.Millisecond, w.broker(2).kill)
		wait(nil)
	})
}

func TestAllAppliedCountsAFrozenBrokerForEver(t *testing.T) {
	play(t, 1, 3, func(t *testing.T, w *world) {
		expect := func(want string) {
			t.Helper()
			w.addTopic(fmt.Sprint("new at ", time.Now()), 1)
			err := w.present().AllApplied(t.Context(), w.assignments.Current().Version)
			if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
			time.Sleep(5 * time.Minute)
		}
		expect("")
		w.broker(1).set(frozen, true)
		expect("brokers [1]")
		expect("brokers [1]") // it has long been fenced
		w.broker(1).kill()
		expect("")
	})
}
