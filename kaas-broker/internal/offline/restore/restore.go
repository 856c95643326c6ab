// Package restore turns a snapshot, or a copy of one, into the directories of a cluster.
//
//	step                                              the target then
//	lock and check it, and verify the snapshot        is unchanged
//	write cluster.json, with the state "snapshot"     is refused by brokers of every release
//	mark each directory, write the cluster's files
//	claim the cluster directory, write the volumes' identity files
//	link or copy the partitions
//	repair, as kaas repair-volumes does
//	remove the state from cluster.json                is a stopped cluster
//
// An interrupted restore can be repeated until a broker has started, because each file gets its
// name only when it is complete, and the last step is one rename. The lock excludes other writers.
// The claim fences a frozen restore, whose late files have the same content. The marks have a
// random token, so no other directory is ever filled.
package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options describe a restore. Sources, Stores and Report are required.
type Options struct {
	// Sources are the snapshot's directories, one for each volume.
	Sources []vfs.Dir
	// Stores names the target.
	Stores stores.Options
	Remote repair.Remote
	// SkipRecords checks only the lengths of segments.
	SkipRecords bool
	// AllowDamage restores what is left of damaged partitions, instead of refusing the snapshot.
	AllowDamage bool
	// NewClusterID gives the restored cluster its own id and keys, so that the original can mirror it.
	NewClusterID bool
	// ClusterDirOnly restores only the cluster directory, beside volumes that keep their records.
	ClusterDirOnly bool
	// LostVolumes are those of repair.Choices, for ClusterDirOnly.
	LostVolumes []string
	// Report gets each line that the operator should read.
	Report func(line string)
	// Loss also gets those lines that tell of lost data. It may be nil.
	Loss func(line string)
	// Progress shows the state of a slow step. Report is not called before stop has returned.
	Progress func(state func() string) (stop func())
}

// DamageError refuses a snapshot whose files differ from its inventory.
type DamageError struct{ Findings []snapshots.Finding }

func (e *DamageError) Error() string {
	return "the snapshot is incomplete or damaged, and nothing was changed: " + e.Findings[0].String()
}

// ErrInterrupted means that the context has ended before the restore was complete.
var ErrInterrupted = errors.New("interrupted; run this command again before you start a broker")

type restore struct {
	Options

	snapshot *snapshots.Snapshot
	targets  *targets
	findings []snapshots.Finding // the damage that AllowDamage has accepted
}

// Run restores a snapshot. After an error, call it again before any broker starts.
func Run(ctx context.Context, o Options) error {
	err := run(ctx, o)
	if err != nil && ctx.Err() != nil {
		return ErrInterrupted
	}
	return err
}

func run(ctx context.Context, o Options) error {
	if o.Progress == nil {
		o.Progress = func(func() string) func() { return func() {} }
	}
	open := snapshots.Open
	if o.ClusterDirOnly {
		open = snapshots.OpenClusterDir
	}
	snapshot, err := open(o.Sources)
	if err != nil {
		return err
	}
	r := &restore{Options: o, snapshot: snapshot}
	if err := r.checkSettings(); err != nil {
		return err
	}
	if err := refuseTargetsInSnapshots(o.Stores.Config, o.Sources); err != nil {
		return err
	}
	for _, v := range directories(o.Stores.Config) {
		if err := o.Stores.RefuseUnmounted(v.Path); err != nil {
			return err
		}
	}
	if o.ClusterDirOnly {
		if err := r.checkVolumes(); err != nil {
			return err
		}
	}
	undo, err := o.Stores.MakeDataDir()
	if err != nil {
		return err
	}
	defer undo()
	return o.Stores.Exclusively(ctx, "snapshots_restore", func(ctx context.Context, locked stores.Options) error {
		r.Stores = locked
		if err := r.prepare(ctx); err != nil {
			return err
		}
		return r.finish(ctx)
	})
}

// checkVolumes requires the used volumes of the snapshot's cluster. One that is left out may have later
// topics, which would not be listed.
func (r *restore) checkVolumes() error {
	for _, v := range r.snapshot.Inventory.Volumes {
		if !slices.Contains(r.LostVolumes, v.Name) && !slices.ContainsFunc(directories(r.Stores.Config), func(d config.Volume) bool { return d.Name == v.Name }) {
			return fmt.Errorf("this command needs the volume %s: add it to --log-dirs, or if it is gone for good, add --lost-volume %[1]s", v.Name)
		}
	}
	if err := stores.RefuseUnused(r.Stores); err != nil {
		return err
	}
	root, err := r.Stores.OpenBare(r.Stores.Config.DataVolume, false)
	if err != nil {
		return err
	}
	defer root.Close()
	id, err := r.Stores.CheckReplacement(root)
	if err == nil && id != r.clusterID() {
		return fmt.Errorf("the data directory belongs to the cluster %s, and the snapshot to %s: use a snapshot of this cluster", id, r.clusterID())
	}
	return err
}

// prepare verifies the snapshot and writes the cluster's files, unless an earlier run has filled the
// targets.
func (r *restore) prepare(ctx context.Context) (err error) {
	if r.targets, err = r.examineTargets(); err != nil || r.targets.mark.Filled {
		return err
	}
	if err := r.verify(ctx); err != nil {
		return err
	}
	// A broker of an earlier release ignores the lock, and may have started meanwhile.
	if r.targets, err = r.examineTargets(); err != nil {
		return err
	}
	if err := r.Stores.Lock.Fence(); err != nil {
		return err
	}
	return r.targets.begin()
}

func (r *restore) finish(ctx context.Context) error {
	r.warn()
	last := &repair.Restore{Fill: r.fill, AllowDamage: r.AllowDamage, ClusterDirOnly: r.ClusterDirOnly, NewKeys: r.NewClusterID}
	last.HasVolume = func(name string) bool {
		return slices.ContainsFunc(r.snapshot.Inventory.Volumes, func(v snapshots.Volume) bool { return v.Name == name })
	}
	for _, f := range r.findings {
		r.reportLoss(f.String())
		last.Steps = append(last.Steps, fmt.Sprintf("partition %s is damaged; when the brokers run, repair it with: kaas repair-partition -- %s %d",
			f.Partition, f.Partition.Topic, f.Partition.Index))
	}
	choices := repair.Choices{Remote: r.Remote, Restore: last, RebuildAssignment: r.ClusterDirOnly, LostVolumes: r.LostVolumes, Loss: r.Loss}
	if err := repair.Volumes(ctx, r.Stores, choices, r.Report); err != nil {
		return err
	}
	if len(r.findings) > 0 {
		r.Report("The snapshot is restored with damage. Start the brokers, repair the partitions, and only then restart all clients.")
	} else {
		r.Report("The snapshot is restored. Start the brokers, then restart all clients.")
	}
	return nil
}

func (r *restore) checkSettings() error {
	c := r.Stores.Config
	if c.ClusterID != "" && c.ClusterID != r.clusterID() {
		return fmt.Errorf("the restored cluster has the id %s, and kaas.cluster.id is %s: correct or remove that setting", r.clusterID(), c.ClusterID)
	}
	if r.NewClusterID && r.isTiered() {
		return errors.New("a cluster with tiered storage cannot get a new id, because its remote records are stored under that id; " +
			"restore it with --release-remote, and start it with --override kaas.advertised.cluster.id=ID")
	}
	for _, p := range r.snapshot.Partitions {
		if !p.IsCoordinator() && !slices.ContainsFunc(c.AllVolumes(), func(v config.Volume) bool { return v.Name == p.Volume }) {
			return fmt.Errorf("partition %s is on the volume %s: name an empty directory for it with --log-dirs %[2]s=PATH", p, p.Volume)
		}
	}
	return r.Remote.Check(r.isTiered())
}

func (r *restore) isTiered() bool {
	return slices.ContainsFunc(r.snapshot.Inventory.ClusterFiles, func(f snapshots.File) bool { return remoteowner.IsToken(f.Name) })
}

func (r *restore) verify(ctx context.Context) error {
	var segments []snapshots.Segment
	if !r.SkipRecords {
		segments = r.snapshot.Segments()
	}
	meter := new(snapshots.Meter)
	stop := r.Progress(DescribeVerification(r.snapshot, segments, meter))
	findings, err := r.snapshot.Verify(ctx, segments, meter)
	stop()
	if err != nil {
		return err
	}
	if len(findings) > 0 && (!r.AllowDamage || findings[0].Partition == nil) {
		return &DamageError{findings}
	}
	r.findings = findings
	return nil
}

// DescribeVerification returns a function that says how far Snapshot.Verify has come.
func DescribeVerification(s *snapshots.Snapshot, segments []snapshots.Segment, meter *snapshots.Meter) func() string {
	total := snapshots.SizeOf(segments)
	return func() string {
		bytes, partitions := meter.Progress()
		state := fmt.Sprintf("verified %d of %d partitions", partitions, len(s.Partitions))
		if total > 0 {
			state += fmt.Sprintf(", read %s of %s", display.Bytes(min(bytes, total)), display.Bytes(total))
		}
		return state
	}
}

func (r *restore) warn() {
	missing := slices.DeleteFunc(slices.Clone(r.snapshot.Inventory.Missing), func(name string) bool {
		return r.ClusterDirOnly && !strings.HasPrefix(name, snapshots.CoordinatorTopic+"-")
	})
	if len(missing) > 0 {
		r.reportLoss(fmt.Sprintf("the snapshot lacks the partitions %s, which start EMPTY; transactions may be torn", strings.Join(missing, ", ")))
	}
	if r.isTiered() && !r.ClusterDirOnly {
		r.reportLoss("remote storage: a snapshot has no remote records; those that the store has deleted since are gone")
	}
}

func (r *restore) reportLoss(line string) {
	r.Report(line)
	if r.Loss != nil {
		r.Loss(line)
	}
}
