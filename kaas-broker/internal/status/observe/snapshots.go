package observe

import (
	"context"
	"fmt"
	"strings"
	"time"

	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func (g *Gauges) observeSnapshots(o metric.Observer) {
	known, _ := g.broker.Cluster.Snapshots().Known()
	if known == nil {
		return
	}
	o.ObserveInt64(g.snapshots, int64(len(known.Snapshots)))
	if !known.LastBackup.IsZero() {
		o.ObserveInt64(g.lastBackup, known.LastBackup.Unix())
	}
}

// backupProblems is known only to the active controller.
func (b *Broker) backupProblems() (f findings) {
	if known, _ := b.Cluster.Snapshots().Known(); known != nil && known.Backup.Failure != "" {
		f.addf(declare.BackupFailed, "the backup of %s has failed: %s", known.Backup.FailedAt.UTC().Format(time.RFC3339), known.Backup.Failure)
	}
	return f
}

// scrubbedDamage is what `kaas snapshots verify --records` has found in files of live partitions. Only
// the active controller knows it.
func (b *Broker) scrubbedDamage() (all []ownership.Damage) {
	_, reports := b.Cluster.Snapshots().Known()
	topics := b.Catalog.Snapshot()
	for _, r := range reports {
		d := ownership.Damage{
			Key: assignment.Key{Topic: r.TopicID, Partition: r.Partition},
			Err: fmt.Errorf("kaas snapshots verify has found that %s %s", r.File, r.Reason),
		}
		if topic, exists := topics.ByID(r.TopicID); exists {
			d.Topic = topic.Name
		} else if !d.Key.IsSlot() {
			continue
		}
		all = append(all, d)
	}
	return all
}

// sampleSnapshots lists the snapshots on the volumes that lack space. Each broker does that itself,
// because any broker's message about a volume may be the one that is shown.
func (s *sampler) sampleSnapshots(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, sampleInterval)
	defer cancel()
	advice := map[string]string{}
	for _, v := range s.Stores.Online() {
		if usage := v.Usage(); !v.Full() && !display.AlmostFull(usage.Free, usage.Total) {
			continue
		}
		var names []string
		err := vfs.BoundedCall{Slots: s.listing}.Run(ctx, func() error {
			root, err := v.OpenDir(".")
			if err != nil {
				return err
			}
			defer root.Close()
			listed, err := snapshots.List(root)
			for _, l := range listed {
				names = append(names, l.Name)
			}
			return err
		})
		if err == nil && len(names) > 0 {
			advice[v.ID()] = fmt.Sprintf(`Snapshots keep deleted records on it: %s. Run "kaas snapshots list --sizes", and delete them.`,
				strings.Join(names, ", "))
		}
	}
	s.snapshotAdvice.Store(&advice)
}

// withSnapshotAdvice adds the names of a volume's snapshots to a message about its free space.
func (b *Broker) withSnapshotAdvice(volume, message string) string {
	if advice := b.snapshotAdvice.Load(); advice != nil && (*advice)[volume] != "" {
		return strings.TrimSuffix(message, ".") + ". " + (*advice)[volume]
	}
	return message
}
