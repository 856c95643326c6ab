package observe

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// longWait is above the hold of a request during a takeover, and below the timeout of a commit.
const longWait = 4 * time.Second

// RequestWaits notices requests that wait for seconds, whatever the cause. Throttled clients do not
// count, because they wait between their requests. The zero value is ready to use.
type RequestWaits struct {
	// Excused, if not nil, reports whether waits have a cause that is listed as a warning.
	Excused func() bool

	mu      sync.Mutex
	overdue int
	since   time.Time // from when the overdue requests have waited
	meter   evidence.Meter
	apis    []string // that were overdue since the last calm, in order
}

// Watch wraps the APIs of producers and consumers, before any is served. JoinGroup and SyncGroup wait
// for other clients, and an administrator's request can take long without a fault.
func (w *RequestWaits) Watch(apis []protocol.API) {
	for i, api := range apis {
		switch key := kmsg.Key(api.Key); key {
		case kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.Metadata, kmsg.OffsetForLeaderEpoch,
			kmsg.FindCoordinator, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.Heartbeat, kmsg.ConsumerGroupHeartbeat,
			kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn,
			kmsg.ShareFetch, kmsg.ShareAcknowledge, kmsg.ShareGroupHeartbeat, kmsg.StreamsGroupHeartbeat:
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
	if w.overdue++; w.overdue == 1 {
		if w.since = time.Now().Add(-longWait); w.meter.Read().Last.IsZero() {
			w.apis = nil
		}
	}
	if i, found := slices.BinarySearch(w.apis, api); !found {
		w.apis = slices.Insert(w.apis, i, api)
	}
}

func (w *RequestWaits) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.measureLocked()
	w.overdue--
}

// measureLocked joins a wait with that of its retry, which is noticed only when it is overdue too.
func (w *RequestWaits) measureLocked() {
	switch {
	case w.overdue <= 0:
	case w.Excused != nil && w.Excused():
		w.since = time.Now()
	default:
		w.meter.AddWithin(w.since, longWait+evidence.Round)
	}
}

func (w *RequestWaits) problems() (f findings) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.measureLocked()
	if r := w.meter.Read(); r.Recurring > 0 || r.Lost >= longWait+evidence.Tolerated {
		f.addf(declare.RequestsSlow, "requests wait for over %v: %s. Check this broker's mounts, network and CPU.", longWait, strings.Join(w.apis, ", "))
	}
	return f
}
