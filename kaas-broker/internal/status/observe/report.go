package observe

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Report is the body of /healthz. It takes no lock that is held during a file operation.
func (b *Broker) Report() health.Report {
	partitions := b.partitionHealth()
	d := b.Describe()
	r := health.Report{
		Version:              d.Version,
		Mode:                 string(d.Mode),
		ClusterID:            d.ClusterID,
		BrokerID:             d.Node,
		UptimeMs:             d.Uptime.Milliseconds(),
		IsController:         d.Controller,
		HeartbeatAgeMs:       d.HeartbeatAgeMs(),
		FormatLevel:          int(formats.Level),
		FormatLevelSupported: int(formats.Level),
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
		OfflineVolumes:       []health.OfflineVolume{},
		FileSystems:          []health.FileSystem{},
		VolumesUnsafe:        b.volumesUnsafe(),
		Problems:             []string{},
		RecordDecodes:        map[string]int64{},
		BatchReencodes:       map[string]int64{},
	}
	reportStorage(&r, d)
	b.reportTiering(&r)
	if controller := b.Cluster.View().Controller(); controller >= 0 {
		r.ControllerID = &controller
	}
	if d.Session != nil {
		reportSession(&r, d.Session)
	}
	for _, f := range b.failures(&partitions) {
		r.PartitionsFailed = append(r.PartitionsFailed, health.FailedPartition{Partition: f.Partition, Reason: f.Reason})
	}
	r.ACLsAgeMs = b.Cluster.PolicyAge().Milliseconds()
	b.reportProblems(&r, d)
	for site, counts := range b.DecodeCounters.Snapshot() {
		addCounts(&r, site, counts)
	}
	if err := b.deadMount(); err != nil {
		r.DeadMount = err.Error()
	}
	return r
}

func (b *Broker) reportProblems(r *health.Report, d *Description) {
	all := b.Problems.List()
	r.SetProblems(all)
	for _, p := range all {
		switch p.Kind {
		case declare.VolumeFull:
			r.StorageFull = true
			r.VolumesFull = append(r.VolumesFull, health.FullVolume{Volume: p.Volume, Path: d.MountOf(p.Volume).Path, Reason: p.Message})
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

func reportSession(r *health.Report, s *cluster.Session) {
	r.ControllerEpoch, r.AssignmentVersion = new(int64(s.Applied.Epoch)), &s.Applied.Generation
	r.AssignmentAgeMs = ageMs(s.Renewed)
	if s.Measured {
		r.HeartbeatRTTMs = new(s.RoundTrip.Milliseconds())
	}
}

func reportStorage(r *health.Report, d *Description) {
	for _, v := range d.Volumes {
		if v.Offline {
			r.OfflineVolumes = append(r.OfflineVolumes, health.OfflineVolume{Volume: v.Name, Path: v.Path, Reason: v.Unavailable.Error()})
		}
	}
	for _, m := range d.Mounts {
		r.FileSystems = append(r.FileSystems, m.FileSystem)
	}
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
