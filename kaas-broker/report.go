package broker

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/ownership"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

var _ health.Source = (*Broker)(nil)

func (b *Broker) openHealth(ctx context.Context) error {
	if b.config.Health.Address == "" {
		return nil
	}
	var err error
	b.health, err = health.Listen(ctx, health.Options{
		Address: b.config.Health.Address, MayMove: b.config.Health.MayMove, Source: b, Logger: b.log, Profiles: b.config.Health.Profiles,
		Metrics: b.options.MetricsHandler, DelayReady: b.options.DelayReady,
	})
	return err
}

// HealthAddr is the bound address of the health server, nil when there is none; moved says that the
// configured port was taken.
func (b *Broker) HealthAddr() (addr net.Addr, moved bool) {
	if b.health == nil {
		return nil, false
	}
	return b.health.Addr(), b.health.Moved()
}

// Report describes the broker for /healthz. It takes no lock that is held during a file operation.
func (b *Broker) Report() health.Report {
	partitions := b.partitionHealth()
	id, controller := b.config.BrokerID, b.cluster.View().Controller()
	r := health.Report{
		Status:               "ok",
		Version:              b.options.Version,
		Mode:                 string(b.config.Mode),
		ClusterID:            b.ClusterID(),
		BrokerID:             id,
		UptimeMs:             time.Since(b.started).Milliseconds(),
		IsController:         b.cluster.IsController(),
		Topics:               b.catalog.Snapshot().Len(),
		PartitionsAssigned:   partitions.Assigned,
		PartitionsLed:        partitions.Served,
		PartitionsRecovering: partitions.Recovering,
		SlotsAssigned:        partitions.Slots.Assigned,
		SlotsLed:             partitions.Slots.Served,
		PartitionsFailed:     []health.FailedPartition{},
		StorageStalled:       partitions.Stalled,
		StorageFull:          slices.ContainsFunc(b.stores.Online(), (*storage.Volume).Full),
		VolumesAway:          b.volumesAway(),
		FileSystems:          b.stores.FileSystems(),
		VolumesUnsafe:        b.volumesUnsafe(),
		Problems:             []string{},
		RecordDecodes:        map[string]int64{},
		BatchReencodes:       map[string]int64{},
	}
	b.reportFormat(&r)
	if controller >= 0 {
		r.ControllerID = &controller
	}
	if session, has := b.cluster.Session(); has {
		reportSession(&r, session)
	}
	for _, f := range slices.Concat(partitions.Failed, partitions.Slots.Failed) {
		r.PartitionsFailed = append(r.PartitionsFailed, health.FailedPartition(f))
	}
	age := b.cluster.PolicyAge()
	r.ACLsAgeMs, r.Problems = age.Milliseconds(), append(r.Problems, policyProblems(age)...)
	for _, p := range b.cluster.Topics().Problems() {
		r.Problems = append(r.Problems, p.String())
	}
	for _, p := range b.groups.Problems() {
		r.Problems = append(r.Problems, p.String())
	}
	for site, counts := range b.tripwires.Snapshot() {
		addCounts(&r, site, counts)
	}
	if len(r.PartitionsFailed)+len(r.VolumesAway)+len(r.VolumesUnsafe)+len(r.Problems) > 0 || r.StorageFull {
		r.Status = "degraded"
	}
	if err := b.stores.DeadMount(); err != nil {
		r.Status, r.DeadMount = health.StatusFailed, err.Error()
	}
	return r
}

func reportSession(r *health.Report, s cluster.Session) {
	r.ControllerEpoch, r.AssignmentVersion = new(int64(s.Applied.Epoch)), &s.Applied.Generation
	r.HeartbeatAgeMs, r.AssignmentAgeMs = ageMs(s.Heartbeat), ageMs(s.Renewed)
	if s.Measured {
		r.HeartbeatRTTMs = new(s.RoundTrip.Milliseconds())
	}
}

func (b *Broker) reportFormat(r *health.Report) {
	level, _ := b.format.Finalized()
	r.FormatLevel, r.FormatLevelSupported, r.FormatLevelNote = int(level), int(clusterdir.HighestLevel), b.format.Note()
}

// stalePolicy is the age of the policy from which /healthz reports a problem. It is longer than an
// election of the controller, and well within the minute in which changes name a fenced broker.
const stalePolicy = 10 * time.Second

func policyProblems(age time.Duration) []string {
	if age < stalePolicy {
		return nil
	}
	return []string{fmt.Sprintf("ACLs and users have not been refreshed for %v, and may be out of date: "+
		"this broker cannot read the cluster directory", age.Round(time.Second))}
}

func (b *Broker) volumesUnsafe() []health.UnsafeVolume {
	all := []health.UnsafeVolume{}
	for _, f := range b.cluster.Trials().Failures() {
		all = append(all, health.UnsafeVolume{
			Volume: f.Volume, Path: f.Path, Reason: f.Reason.Error(), InService: b.stores.Volumes.Refusal(f.Volume) == nil,
		})
	}
	return all
}

func (b *Broker) volumesAway() []health.AwayVolume {
	away := []health.AwayVolume{}
	for _, m := range b.stores.Volumes.Members() {
		if _, err := b.stores.Volumes.Volume(m.Name); err != nil {
			away = append(away, health.AwayVolume{Volume: m.Name, Path: m.Path, Reason: err.Error()})
		}
	}
	return away
}

// ageMs is nil for what has not happened yet.
func ageMs(then time.Time) *int64 {
	if then.IsZero() {
		return nil
	}
	age := time.Since(then).Milliseconds()
	return &age
}

// addCounts lists only sites that were passed, so that the usual answer is an empty object.
func addCounts(r *health.Report, site batch.Site, counts batch.Counts) {
	if counts.Decoded > 0 {
		r.RecordDecodes[string(site)] = int64(counts.Decoded)
	}
	if counts.Reencoded > 0 {
		r.BatchReencodes[string(site)] = int64(counts.Reencoded)
	}
}

// partitionHealth counts the partitions of the catalog and all slots: before Run has looked at
// them, ownership knows of none.
func (b *Broker) partitionHealth() ownership.Health {
	h := b.partitions.Health()
	partitions, slots := b.cluster.Assigned()
	h.Counts, h.Slots = assigned(h.Counts, partitions), assigned(h.Slots, slots)
	return h
}

func assigned(c ownership.Counts, count int) ownership.Counts {
	c.Assigned = count
	c.Recovering = max(count-c.Served-len(c.Failed), 0)
	return c
}
