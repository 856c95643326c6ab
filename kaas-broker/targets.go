package broker

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metastore"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// targets is who decides on which volumes partitions shall lie.
func (b *Broker) targets() api.Targets {
	if b.member != nil {
		return clusterTargets{b.topics, b.member}
	}
	return b.topics
}

// clusterTargets sets targets wherever the controller is. Whether a client may do it, and whether
// its partitions are led here, this broker has found out.
type clusterTargets struct {
	*metastore.Access
	member *member
}

func (t clusterTargets) SetTargets(ctx context.Context, targets []metastore.Target) []error {
	if t.member.inOffice() {
		return t.Access.SetTargets(ctx, targets)
	}
	request := api.TargetsRequest(targets)
	conn := protocol.NewConn(protocol.ConnInfo{ID: "broker", Listener: t.member.broker.config.Listeners[0].Name, Subject: auth.Subject{Principal: protocol.Anonymous}})
	header := codec.RequestHeader{Key: request.Key(), Version: request.Version}
	answer, err := t.member.forward(ctx, &protocol.Request{Header: header, Message: request, Conn: conn, Received: time.Now()}, true)
	if err != nil {
		return slices.Repeat([]error{err}, len(targets))
	}
	response, is := answer.(*kmsg.AlterReplicaLogDirsResponse)
	if !is { // this broker has become controller
		return t.Access.SetTargets(ctx, targets)
	}
	return targetErrors(targets, response)
}

// targetErrors finds the row of each target.
func targetErrors(targets []metastore.Target, response *kmsg.AlterReplicaLogDirsResponse) []error {
	type place struct {
		topic     string
		partition int32
	}
	codes := map[place]int16{}
	for _, topic := range response.Topics {
		for _, row := range topic.Partitions {
			codes[place{topic.Topic, row.Partition}] = row.ErrorCode
		}
	}
	errs := make([]error, len(targets))
	for i, t := range targets {
		code, answered := codes[place{t.Topic, t.Partition}]
		if errs[i] = kerr.ErrorForCode(code); !answered {
			errs[i] = kerr.UnknownServerError
		}
	}
	return errs
}
