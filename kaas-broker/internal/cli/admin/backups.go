package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/saturate"
)

// Backups returns the backup state, and the time of the last backup.
func (c *Client) Backups(ctx context.Context) (state adminapi.BackupState, last time.Time, _ error) {
	list, err := c.Snapshots(ctx, adminapi.SnapshotQuery{})
	if err != nil || list.Backup == nil {
		return state, last, cmp.Or(err, errNoSnapshots)
	}
	return *list.Backup, list.LastBackup, nil
}

// ChangeBackup sends a step of a backup, and repeats it for at most the client's timeout.
func (c *Client) ChangeBackup(ctx context.Context, change adminapi.BackupChange) error {
	_, err := Call(ctx, c, adminapi.OpChangeBackup, change)
	return unlessKaas(err, errNoSnapshots)
}

// DeleteSnapshot deletes the snapshot that has o.ID, and repeats that for at most the client's timeout.
func (c *Client) DeleteSnapshot(ctx context.Context, name string, o adminapi.DeleteSnapshot) error {
	return c.changeSnapshot(ctx, adminapi.SnapshotChange{Name: name, Delete: &o})
}

// CheckBackedUp is the dry run of deleting a snapshot as backed up.
func (c *Client) CheckBackedUp(ctx context.Context, s adminapi.Snapshot) error {
	change := adminapi.SnapshotChange{Name: s.Name, Delete: &adminapi.DeleteSnapshot{ID: s.ID, BackedUp: true}, DryRun: true}
	return c.changeSnapshot(ctx, change)
}

// HasRecords reports whether any of the topics exists with that id, and has ever had a record.
func (c *Client) HasRecords(ctx context.Context, ids map[string]uuid.UUID) (found bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(c.timeoutMillis)*time.Millisecond)
	defer cancel()
	names := slices.Sorted(maps.Keys(ids))
	topics, err := c.adm.ListTopicsWithInternal(ctx, names...)
	if names = slices.DeleteFunc(names, func(name string) bool { return uuid.UUID(topics[name].ID) != ids[name] }); len(names) == 0 {
		return false, err
	}
	err = retry(ctx, func() error {
		ends, err := c.adm.ListEndOffsets(ctx, names...)
		ends.Each(func(end kadm.ListedOffset) { found = found || end.Offset > 0 })
		if found {
			return nil
		}
		return cmp.Or(err, ends.Error())
	})
	return found, err
}

// RemoteDeleteDelayKey is the broker setting for how long deleted remote objects stay.
const RemoteDeleteDelayKey = "kaas.remote.delete.delay.ms"

// RemoteDeleteDelay reports whether the cluster has tiered partitions, and if so, the value of
// RemoteDeleteDelayKey. That is 0 for a broker that lacks the setting.
func (c *Client) RemoteDeleteDelay(ctx context.Context) (delay time.Duration, tiered bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(c.timeoutMillis)*time.Millisecond)
	defer cancel()
	brokers, err := c.liveBrokers(ctx)
	if err != nil || len(c.tierSizes(ctx, brokers, nil)) == 0 {
		return 0, false, err
	}
	settings, err := c.settings(ctx, BrokerResource(strconv.Itoa(int(slices.Min(brokers)))), RemoteDeleteDelayKey)
	i := slices.IndexFunc(settings, func(s Setting) bool { return s.Key == RemoteDeleteDelayKey && s.Value != nil })
	if i < 0 {
		return 0, true, err
	}
	millis, err := strconv.ParseInt(*settings[i].Value, 10, 64)
	if err != nil {
		return 0, true, fmt.Errorf("read %s: %w", RemoteDeleteDelayKey, err)
	}
	return saturate.Duration(millis, time.Millisecond), true, nil
}
