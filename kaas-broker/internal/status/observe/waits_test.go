package observe

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

func TestRequestsThatWaitAreListed(t *testing.T) {
	const s = time.Second
	poll := &kmsg.FetchRequest{MaxWaitMillis: 30_000}
	for name, tc := range map[string]struct {
		request                    kmsg.Request
		start, queued, finish, gap time.Duration
		listed                     bool
	}{
		"produce":                   {request: &kmsg.ProduceRequest{}, finish: 5 * s, gap: 9 * s, listed: true},
		"every two minutes":         {request: &kmsg.ProduceRequest{}, finish: 6 * s, gap: 114 * s, listed: true},
		"verification of a produce": {request: &kmsg.ProduceRequest{}, start: 10 * s, gap: 5 * s, listed: true},
		"both parts":                {request: &kmsg.ProduceRequest{}, start: 3 * s, finish: 3 * s, gap: 5 * s, listed: true},
		"commit":                    {request: &kmsg.OffsetCommitRequest{}, finish: 5 * s, listed: true},
		"beyond a long poll":        {request: poll, finish: 35 * s, listed: true},
		"held for a takeover":       {request: &kmsg.ProduceRequest{}, start: 2 * s, finish: s},
		"every ten minutes":         {request: &kmsg.ProduceRequest{}, finish: 6 * s, gap: 10 * time.Minute},
		"long poll":                 {request: poll, finish: 30 * s},
		"long poll of a share":      {request: &kmsg.ShareFetchRequest{MaxWaitMillis: 30_000}, finish: 30 * s},
		"behind a long poll":        {request: &kmsg.ProduceRequest{}, queued: 30 * s},
		"rebalance":                 {request: &kmsg.JoinGroupRequest{}, finish: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, serve := waiting(t, tc.request, tc.start, tc.queued, tc.finish)
				for i := range 4 {
					serve()
					time.Sleep(tc.gap)
					f := w.problems()
					if want := tc.listed && i > 0; (len(f) > 0) != want || want && !strings.Contains(f[0].Message, kmsg.NameForKey(tc.request.Key())) {
						t.Fatalf("after request %d: %+v", i, f)
					}
				}
				if time.Sleep(5 * time.Minute); len(w.problems()) > 0 {
					t.Errorf("after the last wait: %+v", w.problems())
				}
			})
		})
	}
}

func TestRequestIsListedWhileItHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, serve := waiting(t, &kmsg.MetadataRequest{}, 0, 0, time.Minute)
		go serve()
		for _, step := range []struct {
			after    time.Duration
			problems int
		}{{9 * time.Second, 0}, {2 * time.Second, 1}, {55 * time.Second, 0}} {
			if time.Sleep(step.after); len(w.problems()) != step.problems {
				t.Errorf("%+v: %+v", step, w.problems())
			}
		}
	})
}

func TestRetriesDuringOneOutageEndWithIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, serve := waiting(t, &kmsg.OffsetCommitRequest{}, 0, 0, 5*time.Second)
		for range 6 {
			serve()
			time.Sleep(100 * time.Millisecond)
		}
		if time.Sleep(5 * time.Second); len(w.problems()) > 0 {
			t.Errorf("%+v", w.problems())
		}
	})
}

func TestWaitsForASaturatedVolumeAreNoError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, serve := waiting(t, &kmsg.ProduceRequest{}, 0, 0, 5*time.Second)
		for _, saturated := range []bool{true, false} {
			w.Excused = func() bool { return saturated }
			for range 3 {
				serve()
				time.Sleep(10 * time.Second)
			}
			if listed := len(w.problems()) > 0; listed == saturated {
				t.Errorf("saturated: %t, listed: %t", saturated, listed)
			}
		}
	})
}

func waiting(t *testing.T, request kmsg.Request, start, queued, finish time.Duration) (_ *RequestWaits, serve func()) {
	apis := []protocol.API{{Key: request.Key(), Start: func(context.Context, *protocol.Request) protocol.FinishFunc {
		time.Sleep(start)
		return func(context.Context) (protocol.Reply, error) { time.Sleep(finish); return protocol.Reply{}, nil }
	}}}
	var w RequestWaits
	w.Watch(apis)
	return &w, func() {
		finish := apis[0].Start(t.Context(), &protocol.Request{Message: request})
		time.Sleep(queued)
		finish(t.Context())
	}
}
