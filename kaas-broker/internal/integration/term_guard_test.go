package integration_test

import (
	"context"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// A guard outlives a restart, but not its declarer: nothing could lift it then.
func TestGuardHoldsWhileThereIsADeclarer(t *testing.T) {
	dir := t.TempDir()
	start := func(elected func(context.Context, declare.Term)) (*broker.Broker, func() error) {
		b := open(t, broker.Options{Config: load(t, "--health-addr", "off", "--data-dir", dir), Elected: elected})
		return b, serve(t, b)
	}
	terms := make(chan declare.Term, 1)
	_, stop := start(func(_ context.Context, term declare.Term) { terms <- term })
	term := <-terms
	row, err := term.Declare(within(t), "orders", assignment.Declaration{Name: "orders", UID: "1"})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(term.SetGuard(within(t), row.ID, assignment.Guard{Protected: true}), stop()); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		elected func(context.Context, declare.Term)
		want    error
	}{{func(context.Context, declare.Term) {}, kerr.PolicyViolation}, {nil, nil}} {
		b, stop := start(step.elected)
		client := newClient(t, b)
		request := kmsg.NewPtrDeleteTopicsRequest()
		request.Topics = []kmsg.DeleteTopicsRequestTopic{{TopicID: row.ID}}
		response, err := request.RequestWith(within(t), client)
		client.Close()
		if err := errors.Join(err, stop()); err != nil {
			t.Fatal(err)
		}
		if got := kerr.ErrorForCode(response.Topics[0].ErrorCode); !errors.Is(got, step.want) {
			t.Errorf("the deletion is answered with %v, want %v", got, step.want)
		}
	}
}
