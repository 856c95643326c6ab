package brokertest

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// AnyKey stands for every API in Intercept.
const AnyKey int16 = -1

// Action is what Intercept does to a request. The zero Action leaves the request alone.
type Action struct {
	begin func(start protocol.StartFunc) protocol.StartFunc
}

// Fail responds with an error code, such as kerr.NotLeaderForPartition.Code, without handling the
// request. It sets the code for each topic, partition or resource of the request, or at the top
// level of a response without those. Codes about a group, its coordinator or a session, such
// as kerr.NotCoordinator.Code, go into the outermost error field.
//
// If the response has no field for the code, the connection is closed instead. That applies to
// Produce with acks=0, and to Metadata for all topics.
func Fail(code int16) Action {
	return Action{func(protocol.StartFunc) protocol.StartFunc {
		return func(_ context.Context, r *protocol.Request) protocol.FinishFunc {
			reply := protocol.Reply{Close: true}
			if response := failure(r.Message, code); response != nil && !unanswered(r.Message) {
				reply = protocol.Reply{Message: response}
			}
			return func(context.Context) (protocol.Reply, error) { return reply, nil }
		}
	}}
}

// Delay handles the request and delays its response, at most until the connection ends or the
// broker stops. Responses keep their order, so later ones on the connection are delayed too.
func Delay(by time.Duration) Action {
	return Action{func(start protocol.StartFunc) protocol.StartFunc {
		return func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			finish := start(ctx, r)
			return func(ctx context.Context) (protocol.Reply, error) {
				timer := time.NewTimer(by)
				defer timer.Stop()
				select {
				case <-timer.C:
				case <-r.Conn.Draining():
				case <-ctx.Done():
				}
				return finish(ctx)
			}
		}
	}}
}

// Drop closes the connection without handling the request.
func Drop() Action {
	return Action{func(protocol.StartFunc) protocol.StartFunc {
		return func(context.Context, *protocol.Request) protocol.FinishFunc {
			return func(context.Context) (protocol.Reply, error) { return protocol.Reply{Close: true}, nil }
		}
	}}
}

// DropAnswer handles the request and closes the connection instead of responding, so the client
// cannot know the outcome. A producer without idempotence then writes a duplicate.
func DropAnswer() Action {
	return Action{func(start protocol.StartFunc) protocol.StartFunc {
		return func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			finish := start(ctx, r)
			return func(ctx context.Context) (protocol.Reply, error) {
				reply, err := finish(ctx)
				release(reply.Sections)
				return protocol.Reply{Close: true}, err
			}
		}
	}}
}

func release(sections [][]protocol.Section) {
	for _, topic := range sections {
		for _, section := range topic {
			if section != nil {
				section.Release()
			}
		}
	}
}

// Intercept applies action to the next n requests with an API key, or with AnyKey, on all
// connections. A negative n means all future requests. If several interceptions match, the oldest
// applies. ApiVersions (18) and this package's own requests are never intercepted.
func (b *Broker) Intercept(key int16, n int, action Action) *Interception {
	return b.intercept(n, func(_ context.Context, request kmsg.Request) Action {
		if key != AnyKey && key != request.Key() {
			return Action{}
		}
		return action
	})
}

// InterceptFunc is Intercept with a function that chooses the action for each request, for example by
// its topics or its group. The function returns the zero Action for a request to leave alone:
//
//	broker.InterceptFunc(func(request kmsg.Request) brokertest.Action {
//		if produce, ok := request.(*kmsg.ProduceRequest); ok && produce.Topics[0].Topic == "audit" {
//			return brokertest.Fail(kerr.PolicyViolation.Code)
//		}
//		return brokertest.Action{}
//	})
//
// Produce, Fetch and offset requests have their topics' names also in versions that send only ids.
// choose is called concurrently for different connections, and must not change or keep the request.
// If it panics, the test fails, and choose is not called again.
func (b *Broker) InterceptFunc(choose func(kmsg.Request) Action) *Interception {
	guard := b.guardHook("InterceptFunc")
	return b.intercept(-1, func(ctx context.Context, request kmsg.Request) (action Action) {
		b.withTopicNames(ctx, request, func() { guard(func() { action = choose(request) }) })
		return action
	})
}

type chooser func(context.Context, kmsg.Request) Action

func (b *Broker) intercept(n int, choose chooser) *Interception {
	i := &Interception{rules: &b.rules, left: n, choose: choose}
	b.untilTestEnds(i.Stop)
	b.rules.mutex.Lock()
	defer b.rules.mutex.Unlock()
	b.rules.active = append(b.rules.active, i)
	return i
}

// Interception is what Intercept or InterceptFunc has installed.
type Interception struct {
	rules  *rules
	choose chooser
	// What follows is guarded by the rules' mutex.
	left int
	hits int
}

// Hits returns the number of requests that it has intercepted.
func (i *Interception) Hits() int {
	i.rules.mutex.Lock()
	defer i.rules.mutex.Unlock()
	return i.hits
}

// Stop removes the interception. Requests that it has already intercepted are not affected.
func (i *Interception) Stop() {
	i.rules.mutex.Lock()
	defer i.rules.mutex.Unlock()
	i.rules.active = slices.DeleteFunc(i.rules.active, func(other *Interception) bool { return other == i })
}

// rules are the interceptions in force, the oldest first.
type rules struct {
	mutex  sync.Mutex
	active []*Interception
}

// wrap puts the rules before a handler.
func (r *rules) wrap(api protocol.API) protocol.API {
	start := api.Start
	api.Start = func(ctx context.Context, request *protocol.Request) protocol.FinishFunc {
		if id := request.Header.ClientID; id != nil && *id == adminClientID {
			return start(ctx, request)
		}
		if action := r.next(ctx, request.Message); action.begin != nil {
			return action.begin(start)(ctx, request)
		}
		return start(ctx, request)
	}
	return api
}

// next returns the action of the oldest interception that wants the request. It does not hold the
// mutex while they choose, so that a test's function may wait, or call Hits and Stop.
func (r *rules) next(ctx context.Context, request kmsg.Request) Action {
	r.mutex.Lock()
	active := slices.Clone(r.active)
	r.mutex.Unlock()
	for _, i := range active {
		if action := i.choose(ctx, request); action.begin != nil && i.count() {
			return action
		}
	}
	return Action{}
}

// count reports false if the interception has had its n requests.
func (i *Interception) count() bool {
	i.rules.mutex.Lock()
	defer i.rules.mutex.Unlock()
	if i.left == 0 {
		return false
	}
	if i.hits++; i.left > 0 {
		i.left--
	}
	return true
}
