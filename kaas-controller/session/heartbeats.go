package session

import (
	"context"
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

// heartbeatSource is an ActiveController that remembers heartbeats. It is a separate interface so
// that other implementations of ActiveController keep compiling.
type heartbeatSource interface {
	Brokers() []active.BrokerStatus
	History(node int32) (active.BrokerHistory, bool)
}

var _ heartbeatSource = (*active.Controller)(nil)

func (d *activeState) heartbeats() (heartbeatSource, bool) {
	if d == nil {
		return nil, false
	}
	source, ok := d.active.(heartbeatSource)
	return source, ok
}

// ListBrokers implements the service.
func (s service) ListBrokers(ctx context.Context, r *controllerv1.ListBrokersRequest) (*controllerv1.ListBrokersResponse, error) {
	a, d := s.newest()
	if source, ok := d.heartbeats(); ok {
		brokers := source.Brokers()
		encoder := heartbeatEncoder{controller: a.Controller, now: time.Now()}
		return &controllerv1.ListBrokersResponse{Brokers: mapAll(brokers, encoder.broker), AnsweredByController: true}, nil
	}
	if controller, err := s.forwardTo(r.GetForwarded()); err == nil {
		ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
		defer cancel()
		if answer, err := controller.service.ListBrokers(ctx, &controllerv1.ListBrokersRequest{Forwarded: true}); err == nil {
			return answer, nil
		}
	}
	return &controllerv1.ListBrokersResponse{Brokers: mapAll(a.Brokers, encodeBroker)}, nil
}

// GetHeartbeats implements HeartbeatService.
func (s service) GetHeartbeats(ctx context.Context, r *controllerv1.GetHeartbeatsRequest) (*controllerv1.GetHeartbeatsResponse, error) {
	if r.Node == nil { // 0 is a node id
		return nil, connect.NewError(connect.CodeInvalidArgument, errors.New(`name a broker, as in {"node": 1}`))
	}
	a, d := s.newest()
	source, ok := d.heartbeats()
	if !ok {
		return s.forwardGetHeartbeats(ctx, r)
	}
	history, found := source.History(r.GetNode())
	if !found {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("there is no broker %d", r.GetNode()))
	}
	return heartbeatEncoder{controller: a.Controller, now: time.Now()}.history(history), nil
}

func (s service) forwardGetHeartbeats(ctx context.Context, r *controllerv1.GetHeartbeatsRequest) (*controllerv1.GetHeartbeatsResponse, error) {
	controller, err := s.forwardTo(r.GetForwarded())
	if err != nil {
		return nil, controllerUnavailable(err)
	}
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()
	answer, err := controller.heartbeats.GetHeartbeats(ctx, &controllerv1.GetHeartbeatsRequest{Node: r.Node, Forwarded: true})
	var failure *connect.Error
	if !errors.As(err, &failure) {
		return answer, err
	}
	// A new error, because the controller's own carries the headers of its response.
	if failure.Code() == connect.CodeNotFound {
		return nil, connect.NewError(connect.CodeNotFound, errors.New(failure.Message()))
	}
	return nil, controllerUnavailable(err)
}

func controllerUnavailable(cause error) error {
	return connect.NewError(connect.CodeUnavailable,
		fmt.Errorf("only the active controller has heartbeats; retry, or ask another broker: %w", cause))
}

// heartbeatEncoder writes the answers of a controller at one moment.
type heartbeatEncoder struct {
	controller int32
	now        time.Time
}

func (e heartbeatEncoder) broker(b active.BrokerStatus) *controllerv1.Broker {
	m := encodeBroker(b.Broker)
	m.Reason = &b.Reason
	if last := b.Last; !last.Time.IsZero() {
		m.LastHeartbeat = timestamppb.New(last.Time)
		m.HeartbeatAge = elapsed(last.Time, e.now)
		m.RoundTrip = e.roundTrip(b.ID, last)
		m.Applied = encodeVersion(last.Applied)
	}
	return m
}

func (e heartbeatEncoder) history(h active.BrokerHistory) *controllerv1.GetHeartbeatsResponse {
	return &controllerv1.GetHeartbeatsResponse{
		Broker: e.broker(h.BrokerStatus), Controller: e.controller, Since: timestamppb.New(h.Since),
		Changes: mapAll(h.Changes, encodeStateChange),
		Heartbeats: mapAll(h.Heartbeats, func(b active.Heartbeat) *controllerv1.Heartbeat {
			return &controllerv1.Heartbeat{
				Time: timestamppb.New(b.Time), Gap: elapsed(b.Previous, b.Time), RoundTrip: e.roundTrip(h.ID, b),
				Incarnation: b.Incarnation, Applied: encodeVersion(b.Applied), Leading: int32(b.Leading),
				Reached: b.Reached, Stalled: b.Stalled, Draining: b.Draining,
			}
		}),
	}
}

// roundTrip is nil if it was not measured. The controller's own broker uses no network: 0.
func (e heartbeatEncoder) roundTrip(node int32, b active.Heartbeat) *durationpb.Duration {
	if b.RoundTrip == 0 && node != e.controller {
		return nil
	}
	return durationpb.New(b.RoundTrip.Round(time.Microsecond))
}

func encodeStateChange(c active.StateChange) *controllerv1.StateChange {
	return &controllerv1.StateChange{
		Time: timestamppb.New(c.Time), From: string(c.From), To: string(c.To), Reason: c.Reason, Incarnation: c.Incarnation,
		HeartbeatAge: elapsed(c.LastHeartbeat, c.Time), DirectoryHeartbeatAge: elapsed(c.LastDirectoryHeartbeat, c.Time),
	}
}

// elapsed is in whole milliseconds, for reading, and nil if from is zero.
func elapsed(from, to time.Time) *durationpb.Duration {
	if from.IsZero() {
		return nil
	}
	return durationpb.New(max(to.Sub(from), 0).Round(time.Millisecond))
}
