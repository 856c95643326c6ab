package session

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

// newest returns the assignment for answers to operators, and the active state if this broker is the
// controller.
func (s *Server) newest() (*assignment.Assignment, *activeState) {
	if d, err := s.present(); err == nil {
		return d.current(), d
	}
	return s.options.Current(), nil
}

// DescribeCluster implements the service.
func (s service) DescribeCluster(context.Context, *controllerv1.DescribeClusterRequest) (*controllerv1.DescribeClusterResponse, error) {
	a, _ := s.newest()
	answer := &controllerv1.DescribeClusterResponse{
		ClusterId: s.options.ClusterID, Controller: assignment.NoBroker, AnsweredByController: s.options.IsActive(),
		Version: encodeVersion(a.Version),
	}
	if c, known := s.options.Controller(); known {
		answer.Controller, answer.ControllerAddress = c.Node, c.Address
	}
	for _, b := range a.Brokers {
		if b.State == assignment.Alive {
			answer.Brokers++
		}
	}
	for _, t := range a.Topics() {
		if !t.HoldsName() {
			continue
		}
		answer.Topics++
		for _, p := range t.Partitions {
			answer.Partitions++
			if p.Leader == assignment.NoBroker {
				answer.PartitionsWithoutLeader++
			}
		}
	}
	return answer, nil
}

// GetAssignment implements the service.
func (s service) GetAssignment(context.Context, *controllerv1.GetAssignmentRequest) (*controllerv1.GetAssignmentResponse, error) {
	a, _ := s.newest()
	return &controllerv1.GetAssignmentResponse{Assignment: encodeAssignment(a)}, nil
}

// GetPartition implements the service.
func (s service) GetPartition(ctx context.Context, r *controllerv1.GetPartitionRequest) (*controllerv1.GetPartitionResponse, error) {
	a, d := s.newest()
	rows := a.Slots
	key := active.Slot(r.GetPartition())
	if r.GetTopic() != "" {
		t, found := a.Named(r.GetTopic())
		if !found {
			return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("there is no topic %q", r.GetTopic()))
		}
		rows = t.Partitions
		key.Topic = t.ID
	}
	if key.Partition < 0 || int(key.Partition) >= len(rows) {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("there is no partition %d, they are numbered from 0 and there are %d", key.Partition, len(rows)))
	}
	if d != nil {
		return &controllerv1.GetPartitionResponse{
			Partition: encodePartition(rows[key.Partition]), Moves: mapAll(d.active.Moves(key), encodeMove), AnsweredByController: true,
		}, nil
	}
	if controller, err := s.forwardTo(r.GetForwarded()); err == nil {
		ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
		defer cancel()
		request := &controllerv1.GetPartitionRequest{Topic: r.GetTopic(), Partition: r.GetPartition(), Forwarded: true}
		if answer, err := controller.service.GetPartition(ctx, request); err == nil {
			return answer, nil
		}
	}
	return &controllerv1.GetPartitionResponse{Partition: encodePartition(rows[key.Partition])}, nil
}

// forwardTimeout bounds a call that is forwarded to the controller. After it, the forwarding broker
// answers with what it knows.
const forwardTimeout = 2 * time.Second

// forwardTo returns the active controller, for a call that only it can answer in full. A call is
// forwarded once at most.
func (s *Server) forwardTo(forwarded bool) (remote, error) {
	if forwarded || s.options.Session == nil {
		return remote{}, active.ErrEnded
	}
	controller, err := s.options.Session().present()
	if err != nil {
		return remote{}, err
	}
	other, is := controller.(remote)
	if !is {
		return remote{}, ErrNoSession // this broker's own term has just ended
	}
	return other, nil
}

func encodeMove(m active.Move) *controllerv1.Move {
	return &controllerv1.Move{Time: timestamppb.New(m.Time), From: m.From, To: m.To, Reason: m.Reason}
}

// jsonCodec writes readable JSON: indented, and with zero values, since 0 is a node id.
type jsonCodec struct{ name string }

func (c jsonCodec) Name() string { return c.name }

func (jsonCodec) Marshal(message any) ([]byte, error) {
	m, ok := message.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("%w: %T", errMessage, message)
	}
	raw, err := protojson.MarshalOptions{EmitDefaultValues: true}.Marshal(m)
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer // protojson changes its own spaces from build to build
	if err := json.Indent(&text, raw, "", "  "); err != nil {
		return nil, fmt.Errorf("indent the answer: %w", err)
	}
	text.WriteByte('\n')
	return text.Bytes(), nil
}

func (jsonCodec) Unmarshal(data []byte, message any) error {
	m, ok := message.(proto.Message)
	if !ok {
		return fmt.Errorf("%w: %T", errMessage, message)
	}
	return protojson.Unmarshal(data, m) // JSON is typed by hand, so an unknown field is a typo
}
