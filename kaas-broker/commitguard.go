package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/commitguard"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// commitGuard needs the data plane.
func (b *Broker) commitGuard() commitguard.Guard {
	g := commitguard.Guard{
		Node: b.config.BrokerID, Slots: b.stores.Slots.Count(), Local: dataplane.Plane{Partitions: b.partitions, Groups: b.groups},
		Catalog: b.catalog, Refresh: b.cluster.Refresh,
	}
	if b.config.Mode == config.ModeCluster {
		g.Peers = b.cluster
	}
	return g
}

func (b *Broker) fenceForRepair(ctx context.Context, k assignment.Key, plan storage.Repair, dryRun bool) ([]adminapi.UnfinishedTransaction, error) {
	return b.commitGuard().Fence(ctx, k, plan, dryRun)
}

// guardedTransactions decides no commit that the guard refuses.
type guardedTransactions struct {
	api.Transactions

	guard commitguard.Guard
}

func (t guardedTransactions) EndTransaction(ctx context.Context, id string, p coordinator.Producer, commit bool) error {
	if commit {
		if err := t.guard.CheckCommit(ctx, id, p); err != nil {
			return err
		}
	}
	return t.Transactions.EndTransaction(ctx, id, p, commit)
}

func (t guardedTransactions) EndTransactionV2(ctx context.Context, id string, p coordinator.Producer, commit bool) (coordinator.Producer, error) {
	if commit {
		if err := t.guard.CheckCommit(ctx, id, p); err != nil {
			return txn.NoProducer(), err
		}
	}
	return t.Transactions.EndTransactionV2(ctx, id, p, commit)
}
