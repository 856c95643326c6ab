package backups

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// maxLeaseWait outlasts the lease of a killed run, also if a failover restarts it.
const maxLeaseWait = 3 * adminapi.BackupTakeover

var errLeaseLost = errors.New("this run has lost its lease, because the active controller did not hear from it in time")

// lease is a run's turn to back up the cluster.
type lease struct {
	cluster *admin.Client
	run     string
}

// takeLease waits for the lease of a killed run to lapse, and gives up beside a run that is alive.
func takeLease(ctx context.Context, cluster *admin.Client) (*lease, error) {
	l := &lease{cluster: cluster, run: uuid.NewString()}
	for began := time.Now(); ; {
		err := l.send(ctx, adminapi.BackupChange{Step: adminapi.BackupBegin})
		if !errors.Is(err, kerr.ReassignmentInProgress) || time.Since(began) >= maxLeaseWait {
			return l, err
		}
		if err := retry.Sleep(ctx, 2*time.Second); err != nil {
			return l, err
		}
	}
}

// keep renews the lease until stop is called. The context ends if the lease is lost, but not while the
// brokers are merely unreachable: restic does not need them.
func (l *lease) keep(ctx context.Context) (leased context.Context, stop func()) {
	leased, cancel := context.WithCancelCause(ctx)
	var renewals sync.WaitGroup
	renewals.Go(func() {
		for retry.Sleep(leased, adminapi.BackupRenewal) == nil {
			if err := l.send(leased, adminapi.BackupChange{Step: adminapi.BackupRenew}); errors.Is(err, errLeaseLost) {
				cancel(errLeaseLost)
			}
		}
	})
	return leased, func() {
		cancel(nil)
		renewals.Wait()
	}
}

func (l *lease) send(ctx context.Context, change adminapi.BackupChange) error {
	change.Run = l.run
	switch err := l.cluster.ChangeBackup(ctx, change); {
	case errors.Is(err, kerr.ResourceNotFound):
		return errLeaseLost
	case err != nil:
		return fmt.Errorf("the backup's lease: %w", err)
	default:
		return nil
	}
}
