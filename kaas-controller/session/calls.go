package session

import (
	"context"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

// calls are the requests that a broker sends to the controller outside the session's stream.
type calls interface {
	confirm(ctx context.Context) (assignment.Version, error)
	topic(ctx context.Context, id uuid.UUID) (*assignment.Topic, bool, error)
}

// remote calls a controller in another process.
type remote struct {
	service    controllerv1.ControllerServiceClient
	heartbeats controllerv1.HeartbeatServiceClient
	hello      active.Hello
}

func (r remote) confirm(ctx context.Context) (assignment.Version, error) {
	answer, err := r.service.Confirm(ctx, &controllerv1.ConfirmRequest{Node: r.hello.Node, Incarnation: r.hello.Incarnation})
	if err != nil {
		return assignment.Version{}, decodeError(err)
	}
	return decodeVersion(answer.GetVersion()), nil
}

func (r remote) topic(ctx context.Context, id uuid.UUID) (*assignment.Topic, bool, error) {
	answer, err := r.service.GetTopic(ctx, &controllerv1.GetTopicRequest{
		Node: r.hello.Node, Incarnation: r.hello.Incarnation, Id: encodeID(id),
	})
	if err != nil || answer.GetTopic() == nil {
		return nil, false, decodeError(err)
	}
	t, err := decodeTopic(answer.GetTopic())
	return t, err == nil, err
}

// here calls the controller in this process.
type here struct {
	active *activeState
	hello  active.Hello
}

func (h here) confirm(ctx context.Context) (assignment.Version, error) {
	return h.active.active.Confirm(ctx, h.hello.Node, h.hello.Incarnation)
}

func (h here) topic(ctx context.Context, id uuid.UUID) (*assignment.Topic, bool, error) {
	return h.active.topic(ctx, id, h.hello.Node, h.hello.Incarnation)
}
