package integration_test

import (
	"context"
	"errors"
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func TestControllerRefusesMoves(t *testing.T) {
	check := leakCheck(t)
	terms := make(chan declare.Term, 1)
	b := open(t, broker.Options{Elected: func(ctx context.Context, term declare.Term) {
		terms <- term
		<-ctx.Done()
	}})
	stop := serve(t, b)
	term := <-terms
	if all := term.Volumes(); len(all) != 1 || all[0].Name != assignment.DefaultVolume {
		t.Errorf("volumes %+v", all)
	}
	made, err := term.Declare(within(t), "orders", assignment.Declaration{Name: "orders", UID: "1", Partitions: 2})
	if err != nil {
		t.Fatal(err)
	}
	if err := term.MoveTopic(within(t), made, "nowhere"); !errors.Is(err, declare.ErrRefused) {
		t.Errorf("to a volume that is not there: %v", err)
	}
	if err := term.MoveTopic(within(t), made, assignment.DefaultVolume); err != nil {
		t.Errorf("to the volume that it lies on: %v", err)
	}
	if err := term.Keep(within(t), made.ID, time.Hour); err != nil {
		t.Fatal(err)
	}
	if err := term.MoveTopic(within(t), made, "nowhere"); !errors.Is(err, declare.ErrNoTopic) {
		t.Errorf("a topic that is gone: %v", err)
	}
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	check()
}
