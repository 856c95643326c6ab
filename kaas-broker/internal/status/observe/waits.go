package observe

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

const (
	// longWait is above the hold of a request during a takeover, and below the timeout of a commit.
	longWait = 4 * time.Second
	// retryGap joins a wait with that of its retry, so that one outage is one episode.
	retryGap = longWait + time.Second
	// lastingWait is after how long a single episode is a problem.
	lastingWait = 10 * time.Second
	// Waits that recur within maxWaitMemory are listed for twice their distance, within these bounds.
	minWaitMemory, maxWaitMemory = time.Minute, 5 * time.Minute
)

// RequestWaits notices requests that wait for seconds, whatever the cause. It counts episodes: times
// in which any request is overdue. Throttled clients do not count, because they wait between their
// requests. The zero value is ready to use.
type RequestWaits struct {
	mu           sync.Mutex
	overdue      int
	began, ended time.Time     // the last episode
	memory       time.Duration // for how long after its end it is listed; 0 unless it has recurred
	apis         []string      // that were overdue since the last calm, in order
}

// Watch wraps the APIs of producers and consumers, before any is served. JoinGroup and SyncGroup wait
// for other clients, and an administrator's request can take long without a fault.
func (w *RequestWaits) Watch(apis []protocol.API) {
	for i, api := range apis {
		switch key := kmsg.Key(api.Key); key {
		case kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.Metadata, kmsg.OffsetForLeaderEpoch,
			kmsg.FindCoordinator, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.Heartbeat, kmsg.ConsumerGroupHeartbeat,
			kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn,
			kmsg.ShareFetch, kmsg.ShareAcknowledge, kmsg.ShareGroupHeartbeat:
			apis[i].Start = w.wrap(key.Name(), api.Start)
		default:
		}
	}
}

// wrap leaves out the time between the two parts of a request, which an earlier long poll may take.
func (w *RequestWaits) wrap(api string, start protocol.StartFunc) protocol.StartFunc {
	begin := func() { w.begin(api) }
	return func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		began, allowed := time.Now(), longWait+maxWait(r.Message)
		finish := start(ctx, r)
		left := allowed - time.Since(began)
		return func(ctx context.Context) (protocol.Reply, error) {
			if left <= 0 {
				begin()
				defer w.end()
				return finish(ctx)
			}
			timer := time.AfterFunc(left, begin)
			defer func() {
				if !timer.Stop() {
					w.end()
				}
			}()
			return finish(ctx)
		}
	}
}

// maxWait is for how long the client has asked to wait.
func maxWait(request kmsg.Request) time.Duration {
	var millis int32
	switch r := request.(type) {
	case *kmsg.FetchRequest:
		millis = r.MaxWaitMillis
	case *kmsg.ShareFetchRequest:
		millis = r.MaxWaitMillis
	}
	return time.Duration(max(millis, 0)) * time.Millisecond
}

func (w *RequestWaits) begin(api string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.overdue++
	switch gap := time.Since(w.ended); {
	case w.overdue != 1 || gap <= retryGap:
	case gap < maxWaitMemory:
		w.began, w.memory = time.Now(), max(w.memory, min(max(2*gap, minWaitMemory), maxWaitMemory))
	default:
		w.began, w.memory, w.apis = time.Now(), 0, nil
	}
	if i, found := slices.BinarySearch(w.apis, api); !found {
		w.apis = slices.Insert(w.apis, i, api)
	}
}

func (w *RequestWaits) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.overdue, w.ended = w.overdue-1, time.Now()
}

func (w *RequestWaits) problems() (f findings) {
	w.mu.Lock()
	defer w.mu.Unlock()
	last := w.ended
	if w.overdue > 0 {
		last = time.Now()
	}
	if quiet := time.Since(last); quiet < w.memory || quiet <= retryGap && longWait+last.Sub(w.began) >= lastingWait {
		f.addf(declare.RequestsSlow, "requests wait for over %v: %s. Check this broker's mounts, network and CPU.", longWait, strings.Join(w.apis, ", "))
	}
	return f
}
