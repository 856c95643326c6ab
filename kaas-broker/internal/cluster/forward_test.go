package cluster

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// dyingController dies during the first request that it receives.
type dyingController struct{ dead atomic.Bool }

func (*dyingController) Assignment() *assignment.Assignment { return &assignment.Assignment{} }

func (c *dyingController) RoundTrip(*http.Request) (*http.Response, error) {
	c.dead.Store(true)
	return nil, io.ErrUnexpectedEOF
}

func (*dyingController) activeController() (session.Controller, bool) {
	return session.Controller{Node: 1, Address: "127.0.0.1:9094"}, true
}

func TestOutcomeStaysUnknownIfTheLocalRepeatTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		controller := &dyingController{}
		f := &forwarder{node: 2, cluster: controller, peers: &peerClient{}, incumbent: newIncumbency(controller.dead.Load, func() error { return nil })}
		f.peers.client.Store(peer.NewClient(peer.ClientOptions{HTTP: &http.Client{Transport: controller}}))
		hang := func(ctx context.Context) (protocol.Reply, error) {
			<-ctx.Done()
			return protocol.Reply{}, ctx.Err()
		}
		f.route(api.Table{{
			Key: kmsg.CreateTopics, Repeatable: func(kmsg.Request) bool { return true }, OnController: func(kmsg.Request) bool { return true },
			Start: func(context.Context, *protocol.Request) protocol.FinishFunc { return hang },
		}})
		_, err := f.send(t.Context(), &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 1000}, peer.Request{}, time.Now())
		if !errors.Is(err, assignment.ErrUncertain) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}
