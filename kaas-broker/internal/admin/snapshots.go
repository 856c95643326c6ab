package admin

import (
	"context"
	"fmt"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// Snapshots creates, deletes and lists snapshots, and clones topics, on the active controller.
type Snapshots interface {
	Change(context.Context, adminapi.SnapshotChange) error
	List(context.Context, adminapi.SnapshotQuery) (adminapi.SnapshotList, error)
	// Clone may call mayRead after it has returned, for each group whose offsets it would write.
	Clone(ctx context.Context, request adminapi.CloneTopic, mayRead func(group string) bool) (adminapi.CloneState, error)
}

func (c *call) listSnapshots(ctx context.Context, query adminapi.SnapshotQuery) (adminapi.SnapshotList, error) {
	ctx, cancel := context.WithTimeout(ctx, controllerTimeout)
	defer cancel()
	return c.Snapshots.List(ctx, query)
}

func (c *call) createSnapshot(ctx context.Context, r adminapi.SnapshotRequest[adminapi.CreateSnapshot]) (adminapi.None, error) {
	return adminapi.None{}, c.changeSnapshots(ctx, adminapi.SnapshotChange{Name: r.Name, Create: &r.Options, DryRun: r.DryRun})
}

// creationRecord says that the creation has started.
func creationRecord(r adminapi.SnapshotRequest[adminapi.CreateSnapshot], _ adminapi.None, _ error) record {
	if r.DryRun {
		return record{}
	}
	details := fmt.Sprintf("keep=%v; replace=%t; allow_incomplete=%t", r.Options.Keep, r.Options.Replace, r.Options.AllowIncomplete)
	if r.Options.Import != nil {
		details = "import=true"
	}
	return record{"CreateSnapshot", "SNAPSHOT:" + r.Name, details}
}

func (c *call) deleteSnapshot(ctx context.Context, r adminapi.SnapshotRequest[adminapi.DeleteSnapshot]) (adminapi.None, error) {
	return adminapi.None{}, c.changeSnapshots(ctx, adminapi.SnapshotChange{Name: r.Name, Delete: &r.Options, DryRun: r.DryRun})
}

func deletionRecord(r adminapi.SnapshotRequest[adminapi.DeleteSnapshot], _ adminapi.None, _ error) record {
	if r.DryRun {
		return record{}
	}
	return record{"DeleteSnapshot", "SNAPSHOT:" + r.Name, fmt.Sprint("backed_up=", r.Options.BackedUp)}
}

func (c *call) changeBackup(ctx context.Context, change adminapi.BackupChange) (adminapi.None, error) {
	return adminapi.None{}, c.changeSnapshots(ctx, adminapi.SnapshotChange{Backup: &change})
}

// backupRecord leaves out the steps that accompany a snapshot.
func backupRecord(change adminapi.BackupChange, _ adminapi.None, _ error) record {
	if change.Step != adminapi.BackupAdopt {
		return record{}
	}
	return record{"AdoptBackups", "BACKUPS:" + change.Series, "backup=" + strings.Join(change.Own, ",")}
}

func (c *call) changeSnapshots(ctx context.Context, change adminapi.SnapshotChange) error {
	ctx, cancel := context.WithDeadline(ctx, c.deadline)
	defer cancel()
	return c.Snapshots.Change(ctx, change)
}
