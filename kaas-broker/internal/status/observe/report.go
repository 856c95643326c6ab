package observe

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Report describes the broker for /healthz. It takes no lock that is held during a file operation.
func (b *Broker) Report() health.Report {
	partitions := b.partitionHealth()
	id, controller := b.Config.BrokerID, b.Cluster.View().Controller()
	r := health.Report{
		Version:              b.Version,
		Mode:                 string(b.Config.Mode),
		ClusterID:            b.Stores.Cluster.ClusterID(),
		BrokerID:             id,
		UptimeMs:             time.Since(b.Started).Milliseconds(),
		IsController:         b.Cluster.IsController(),
		Topics:               b.Catalog.Snapshot().Len(),
		PartitionsAssigned:   partitions.Assigned,
		PartitionsLed:        partitions.Served,
		PartitionsRecovering: partitions.Recovering,
		SlotsAssigned:        partitions.Slots.Assigned,
		SlotsLed:             partitions.Slots.Served,
		PartitionsFailed:     []health.FailedPartition{},
		StorageStalled:       partitions.Stalled,
		PartitionsDamaged:    []health.DamagedPartition{},
		VolumesFull:          []health.FullVolume{},
		OfflineVolumes:       b.offlineVolumes(),
		FileSystems:          b.Stores.FileSystems(),
		VolumesUnsafe:        b.volumesUnsafe(),
		Problems:             []string{},
		RecordDecodes:        map[string]int64{},
		BatchReencodes:       map[string]int64{},
	}
	b.reportFormat(&r)
	b.reportTiering(&r)
	if controller >= 0 {
		r.ControllerID = &controller
	}
	if session, has := b.Cluster.Session(); has {
		reportSession(&r, session)
	}
	for _, f := range b.failures(&partitions) {
		r.PartitionsFailed = append(r.PartitionsFailed, health.FailedPartition{Partition: f.Partition, Reason: f.Reason})
	}
	r.ACLsAgeMs = b.Cluster.PolicyAge().Milliseconds()
	b.reportProblems(&r)
	for site, counts := range b.DecodeCounters.Snapshot() {
		addCounts(&r, site, counts)
	}
	if err := b.deadMount(); err != nil {
		r.DeadMount = err.Error()
	}
	return r
}

func (b *Broker) reportProblems(r *health.Report) {
	all := b.Problems.List()
	r.SetProblems(all)
	for _, p := range all {
		switch p.Kind {
		case declare.VolumeFull:
			r.StorageFull = true
			r.VolumesFull = append(r.VolumesFull, health.FullVolume{Volume: p.Volume, Path: b.pathOf(p.Volume), Reason: p.Message})
		case declare.PartitionDamaged:
			r.PartitionsDamaged = append(r.PartitionsDamaged, health.DamagedPartition{
				Topic: p.Topic, Partition: p.Partition, Offline: p.Offline, Reason: p.Message,
			})
		case declare.PartitionFailed, declare.StorageStalled, declare.MountDead, declare.VolumeOffline, declare.VolumeUnsafe:
			// Report has filled their own keys.
		default:
			if !p.Warning {
				r.Problems = append(r.Problems, p.Message)
			}
		}
	}
}

func reportSession(r *health.Report, s cluster.Session) {
	r.ControllerEpoch, r.AssignmentVersion = new(int64(s.Applied.Epoch)), &s.Applied.Generation
	r.HeartbeatAgeMs, r.AssignmentAgeMs = ageMs(s.Heartbeat), ageMs(s.Renewed)
	if s.Measured {
		r.HeartbeatRTTMs = new(s.RoundTrip.Milliseconds())
	}
}

func (b *Broker) reportFormat(r *health.Report) {
	r.FormatLevel = int(formats.Level)
	r.FormatLevelSupported = int(formats.Level)
}

func (b *Broker) volumesUnsafe() []health.UnsafeVolume {
	all := []health.UnsafeVolume{}
	for _, f := range b.Cluster.Trials().Failures() {
		all = append(all, health.UnsafeVolume{
			Volume: f.Volume, Path: f.Path, Reason: f.Reason.Error(), InService: b.Stores.Volumes.Refusal(f.Volume) == nil,
		})
	}
	return all
}

func (b *Broker) offlineVolumes() []health.OfflineVolume {
	offline := []health.OfflineVolume{}
	for _, m := range b.Stores.Volumes.Members() {
		if _, err := b.Stores.Volumes.Volume(m.Name); err != nil && !b.Stores.Volumes.Opening(err) {
			offline = append(offline, health.OfflineVolume{Volume: m.Name, Path: m.Path, Reason: err.Error()})
		}
	}
	return offline
}

// ageMs returns nil for the zero time.
func ageMs(then time.Time) *int64 {
	if then.IsZero() {
		return nil
	}
	age := time.Since(then).Milliseconds()
	return &age
}

// addCounts lists only sites with a nonzero count, so that the usual result is an empty object.
func addCounts(r *health.Report, site batch.Site, counts batch.Counts) {
	if counts.Decoded > 0 {
		r.RecordDecodes[string(site)] = int64(counts.Decoded)
	}
	if counts.Reencoded > 0 {
		r.BatchReencodes[string(site)] = int64(counts.Reencoded)
	}
}
