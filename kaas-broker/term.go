package broker

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// declaredTerm implements declare.Term, which documents the methods.
type declaredTerm struct {
	term    *control.Term
	topics  control.DeclaredTopics
	users   *control.DeclaredUsers
	mirrors control.DeclaredMirrors
}

func newTerm(term *control.Term, log *audit.Log) *declaredTerm {
	return &declaredTerm{
		term: term, topics: control.NewDeclaredTopics(term, log), users: control.NewDeclaredUsers(term, log),
		mirrors: control.NewDeclaredMirrors(term, log),
	}
}

// elected adapts Platform.Elected for the controller.
func (o *Options) elected(log *audit.Log) func(context.Context, *control.Term) {
	if o.Elected == nil {
		return nil
	}
	return func(ctx context.Context, term *control.Term) { o.Elected(ctx, newTerm(term, log)) }
}

func (t *declaredTerm) ClusterID() string { return t.term.Stores.Cluster.ClusterID() }

func (t *declaredTerm) Epoch() int32 { return t.Assignment().Epoch }

func (t *declaredTerm) Controller() (node int32, incarnation int64) {
	return t.term.Config.BrokerID, t.term.Node().Incarnation()
}

func (t *declaredTerm) RemoveBroker(node int32) error { return t.term.RemoveBroker(node) }

func (t *declaredTerm) Assignment() *assignment.Assignment { return t.term.Assignment() }

func (t *declaredTerm) Watch(ch chan<- struct{}) (stop func()) { return t.term.Watch(ch) }

func (t *declaredTerm) LastBackup() time.Time {
	if known := t.term.Snapshots().Known(); known != nil {
		return known.LastBackup
	}
	return time.Time{}
}
