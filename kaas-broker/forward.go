package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/owner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/throttle"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The time between two attempts to reach the controller, and how long a request without a time of
// its own is tried.
const (
	forwardPause    = 50 * time.Millisecond
	forwardPatience = 30 * time.Second
)

// route returns the table for clients, whose controller routes forward their requests.
func (m *member) route(table api.Table) api.Table {
	m.routes = table
	table = slices.Clone(table)
	for i, route := range table {
		if route.OnController != nil {
			table[i].Start = m.forwarding(route)
		}
		table[i].Start = m.noticing(table[i].Start)
	}
	return table
}

// noticing takes each request for a sign that clients reach this broker, except those that it sends
// itself.
func (m *member) noticing(start protocol.StartFunc) protocol.StartFunc {
	return func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		if !m.reached.Load() && r.Conn.Remote() != nil {
			m.reached.Store(true)
		}
		return start(ctx, r)
	}
}

func (m *member) forwarding(route api.Route) protocol.StartFunc {
	here := route.Start
	return func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		if !route.OnController(r.Message) {
			return here(ctx, r)
		}
		return func(ctx context.Context) (protocol.Reply, error) {
			response, err := m.forward(ctx, r, false)
			if errors.Is(err, assignment.ErrUncertain) && ctx.Err() == nil {
				m.broker.log.Warn().Ctx(ctx).Err(err).Int16("api_key", r.Header.Key).Msg("nobody knows whether a change has happened")
				return protocol.Reply{Message: route.Uncertain(r.Message)}, nil
			}
			if err != nil || response == nil {
				// This broker is the controller, or the client's time is up: the row says so for
				// each thing that was to be changed.
				return here(ctx, r)(ctx)
			}
			return protocol.Reply{Message: response, Throttle: throttle.Told(response)}, nil
		}
	}
}

// forward asks the controller until it has answered or the client's time is up. The answer is nil
// when this broker is the controller itself. The error is assignment.ErrUncertain when the
// controller may have begun. Own requests are those of this broker.
func (m *member) forward(ctx context.Context, r *protocol.Request, own bool) (kmsg.Response, error) {
	patience := forwardPatience
	if timed, is := r.Message.(kmsg.TimeoutRequest); is {
		patience = time.Duration(timed.Timeout()) * time.Millisecond
	}
	ctx, cancel := context.WithDeadline(ctx, r.Received.Add(patience))
	defer cancel()
	version := m.placement.Current().Version
	request := peer.Request{
		Node: m.broker.config.BrokerID, Key: r.Header.Key, Version: r.Header.Version, Body: r.Message.AppendTo(nil),
		Listener: r.Conn.Listener(), Subject: *r.Conn.Subject(), Own: own, Timeout: patience,
		ID: uuid.NewString(), Epoch: version.Epoch, Generation: version.Generation,
	}
	if r.Header.ClientID != nil {
		request.ClientID = *r.Header.ClientID
	}
	repeatable := m.routes.Find(request.Key).Repeatable
	var unanswered error
	for {
		if m.inOffice() {
			if unanswered == nil {
				return nil, nil
			}
			return m.carryOut(ctx, r.Message, request)
		}
		controller, known := m.controller()
		err := metastore.ErrNoController
		if known && controller.Node != m.broker.config.BrokerID {
			var body []byte
			if body, err = m.at(controller.Address).Forward(ctx, request); err == nil {
				response := r.Message.ResponseKind()
				response.SetVersion(r.Message.GetVersion())
				return response, response.ReadFrom(body)
			}
		}
		// After any other error the controller may have begun. Some requests can be repeated; of other
		// changes the client is told that nobody knows, and looks itself.
		if !errors.Is(err, peer.ErrUnreachable) && !errors.Is(err, peer.ErrNotHere) && !errors.Is(err, metastore.ErrNoController) {
			unanswered = fmt.Errorf("pass the request on to the controller: %w: %w", assignment.ErrUncertain, err)
			if !repeatable {
				return nil, unanswered
			}
		}
		select {
		case <-time.After(forwardPause):
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", cmp.Or(unanswered, err), context.Cause(ctx))
		}
	}
}

// Forward carries out a client's request that another broker has taken.
func (s peerService) Forward(ctx context.Context, r peer.Request) ([]byte, error) {
	if err := s.isOpen(); err != nil {
		return nil, errors.Join(peer.ErrNotHere, err)
	}
	if !s.inOffice() {
		controller, known := s.controller()
		if !known {
			controller.Node = assignment.NoBroker
		}
		return nil, &peer.NotHereError{Leader: controller.Node, Epoch: controller.Epoch}
	}
	return s.perform(ctx, r)
}

// carryOut repeats a request at this broker, which has become controller since it passed the
// request on.
func (m *member) carryOut(ctx context.Context, request kmsg.Request, r peer.Request) (kmsg.Response, error) {
	body, err := m.perform(ctx, r)
	if err != nil {
		return nil, err
	}
	response := request.ResponseKind()
	response.SetVersion(request.GetVersion())
	return response, response.ReadFrom(body)
}

// perform carries out a request as controller.
func (m *member) perform(ctx context.Context, r peer.Request) ([]byte, error) {
	var start protocol.StartFunc
	if route := m.routes.Find(r.Key); r.Own {
		start, r.Subject = route.Internal, auth.Subject{Principal: owner.Principal}
	} else if route.OnController != nil {
		start = route.Start
	}
	if start == nil {
		return nil, fmt.Errorf("requests of key %d are not passed on", r.Key)
	}
	ctx = metastore.WithRequest(ctx, r.ID)
	header := codec.RequestHeader{Key: r.Key, Version: r.Version, ClientID: &r.ClientID}
	message, err := codec.DecodeRequest(header, r.Body)
	if err != nil {
		return nil, fmt.Errorf("decode a request that was passed on: %w", err)
	}
	// It has no remote end: that would count as a sign that clients reach this broker.
	conn := protocol.NewConn(protocol.ConnInfo{ID: fmt.Sprintf("request %s of broker %d", r.ID, r.Node), Listener: r.Listener, Subject: r.Subject})
	reply, err := start(ctx, &protocol.Request{Header: header, Message: message, Conn: conn, Received: time.Now(), Size: len(r.Body)})(ctx)
	if err != nil {
		return nil, err
	}
	return reply.Message.AppendTo(nil), nil
}

// clusterTopics creates topics that a client has only named, wherever the controller is. Other
// changes come on connections and are passed on as they are.
type clusterTopics struct {
	*metastore.Access
	member *member
}

// CreateTopics asks the controller as a client of this broker would. Whoever has named the topics
// may make them, or this broker would not ask.
func (t clusterTopics) CreateTopics(ctx context.Context, topics []metastore.NewTopic, validateOnly bool) []metastore.Outcome {
	if t.member.inOffice() {
		return t.Access.CreateTopics(ctx, topics, validateOnly)
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version, request.ValidateOnly, request.TimeoutMillis = 7, validateOnly, int32(forwardPatience.Milliseconds())
	if deadline, bounded := ctx.Deadline(); bounded {
		request.TimeoutMillis = int32(time.Until(deadline).Milliseconds())
	}
	for _, n := range topics {
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = n.Name, n.Partitions, int16(cmp.Or(n.ReplicationFactor, -1))
		for partition, replicas := range n.Replicas {
			topic.NumPartitions, topic.ReplicationFactor = -1, -1
			topic.ReplicaAssignment = append(topic.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(partition), Replicas: replicas})
		}
		for name, value := range n.Config {
			config := kmsg.NewCreateTopicsRequestTopicConfig()
			config.Name, config.Value = name, &value
			topic.Configs = append(topic.Configs, config)
		}
		request.Topics = append(request.Topics, topic)
	}
	conn := protocol.NewConn(protocol.ConnInfo{ID: "broker", Listener: t.member.broker.config.Listeners[0].Name, Subject: auth.Subject{Principal: protocol.Anonymous}})
	header := codec.RequestHeader{Key: request.Key(), Version: request.Version}
	answer, err := t.member.forward(ctx, &protocol.Request{Header: header, Message: request, Conn: conn, Received: time.Now()}, true)
	if answer == nil && err == nil {
		return t.Access.CreateTopics(ctx, topics, validateOnly)
	}
	return t.outcomes(ctx, topics, answer, err)
}

// outcomes are those of an answer, with the topics as this broker knows them.
func (t clusterTopics) outcomes(ctx context.Context, topics []metastore.NewTopic, answer kmsg.Response, err error) []metastore.Outcome {
	all := make([]metastore.Outcome, len(topics))
	for i := range all {
		all[i].Err = err
	}
	response, is := answer.(*kmsg.CreateTopicsResponse)
	if err != nil || !is || len(response.Topics) != len(topics) {
		return all
	}
	for i, row := range response.Topics {
		if row.ErrorCode == kerr.TopicAlreadyExists.Code {
			all[i].Err = metastore.ErrTopicExists
			continue
		}
		if all[i].Err = kerr.ErrorForCode(row.ErrorCode); all[i].Err != nil {
			continue
		}
		shown, err := t.member.broker.catalog.Wait(ctx, func(s *catalog.Snapshot) bool { _, known := s.ByName(row.Topic); return known })
		if all[i].Err = err; err == nil {
			all[i].Topic, _ = shown.ByName(row.Topic)
		}
	}
	return all
}
