package observe

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func (b *Broker) volumeProblems() (f findings) {
	if err := b.deadMount(); err != nil {
		f.addf(declare.MountDead, "a mount is dead, and the broker needs a restart: %v", err)
	}
	d := b.Describe()
	for _, v := range d.Volumes {
		full, isFull := errors.AsType[*storage.VolumeFullError](v.Full)
		switch {
		case v.Offline:
			reason := v.Unavailable.Error()
			if b.Stores.Volumes.Refusal(v.Name) != nil {
				reason = "it is unsafe" // the reason follows
			}
			f.volumef(declare.VolumeOffline, v.Name, "volume %s (%s) is offline: %s", v.Name, v.Path, reason)
		case isFull:
			message := fmt.Sprintf("volume %s is full and refuses records: it %s. Delete topics or records, or enlarge the volume.", d.volumeName(v.Name), full.Reason)
			f.volumef(declare.VolumeFull, v.Name, "%s", b.withSnapshotAdvice(v.Name, message))
		case v.Unavailable == nil && display.AlmostFull(v.Usage.Free, v.Usage.Total):
			message := fmt.Sprintf("volume %s is %d%% full", d.volumeName(v.Name), display.UsedPercent(v.Usage.Free, v.Usage.Total))
			f.volumef(declare.VolumeAlmostFull, v.Name, "%s", b.withSnapshotAdvice(v.Name, message))
		}
	}
	for _, v := range b.volumesUnsafe() {
		f.volumef(declare.VolumeUnsafe, v.Volume, "volume %s is unsafe: %s", v.Volume, v.Reason)
	}
	return f
}

func (d *Description) volumeName(volume string) string {
	if path := d.MountOf(volume).Path; path != "" {
		return volume + " (" + path + ")"
	}
	return volume
}

// failures leaves out the partitions that only wait for their volume to be opened, and those that
// another broker has taken over before this one got the new assignment.
func (b *Broker) failures(h *ownership.Health) []ownership.Failure {
	return slices.DeleteFunc(slices.Concat(h.Failed, h.Slots.Failed), func(f ownership.Failure) bool {
		return f.Replaced || b.Stores.Volumes.Opening(f.Err)
	})
}

// partitionProblems lists this broker's damaged and failed partitions, each once.
func (b *Broker) partitionProblems(h *ownership.Health) (f findings) {
	if h.Stalled {
		f.addf(declare.StorageStalled, "the file system did not answer in time: check the file server and the network")
	}
	damaged := map[assignment.Key]ownership.Damage{}
	for _, d := range h.Damaged {
		damaged[d.Key] = d
	}
	for _, p := range b.Groups.Problems() {
		if _, corrupt := errors.AsType[*storage.CorruptionError](p.Err); !corrupt && !errors.Is(p.Err, slot.ErrCorrupt) {
			f.addf(declare.CoordinatorOffline, "%s", p)
			continue
		}
		// The coordinator cannot skip records, so damage that its replay finds takes the slot offline.
		key := active.Slot(int32(p.Slot))
		damaged[key] = ownership.Damage{Key: key, Offline: true, Err: p.Err}
	}
	topics := b.Catalog.Snapshot()
	for _, failed := range b.failures(h) {
		if errors.Is(failed.Err, volumes.ErrOffline) { // volumeProblems says why, once
			failed.Reason = "its volume is offline"
		}
		switch topic, exists := topics.ByID(failed.Key.Topic); {
		case damaged[failed.Key].Err != nil:
		case failed.Key.IsSlot():
			f.addf(declare.CoordinatorOffline, "coordinator partition %d is not served: %s", failed.Key.Partition, failed.Reason)
		case exists:
			f.topicf(declare.PartitionFailed, topic.Name, "partition %s is not served: %s", failed.Partition, failed.Reason)
		}
	}
	f = f.abridged()
	for _, d := range b.scrubbedDamage() {
		if damaged[d.Key].Err == nil {
			damaged[d.Key] = d
		}
	}
	for _, d := range damaged { // each needs its own repair
		f = append(f, damagedPartition(d))
	}
	return f
}

func damagedPartition(d ownership.Damage) declare.Problem {
	p := declare.Problem{Kind: declare.PartitionDamaged, Topic: d.Topic, TopicID: d.Key.Topic, Partition: d.Key.Partition, Offline: d.Offline}
	name := fmt.Sprintf("partition %s-%d", p.Topic, p.Partition)
	if d.Key.IsSlot() {
		p.Topic, name = declare.CoordinatorTopic, fmt.Sprintf("coordinator partition %d", p.Partition)
	}
	state := "damaged, and reads of the damaged records fail"
	if d.Offline {
		state = "damaged and offline"
	}
	arguments := fmt.Sprintf("%s %d", adminapi.RepairTopic(p), p.Partition)
	if strings.HasPrefix(p.Topic, "-") {
		arguments = "-- " + arguments
	}
	p.Message = fmt.Sprintf(`%s is %s: %v. Run "kaas repair-partition --dry-run %s" to see what a repair would lose.`,
		name, state, d.Err, arguments)
	return p
}

// producerProblems lists the partitions that refuse new idempotent producers.
func producerProblems(troubled []ownership.Leading) (f findings) {
	for _, led := range troubled {
		if led.Partition.ProducerLimitError() == nil {
			continue
		}
		f.topicf(declare.ProducersRefused, led.Topic, "partition %s-%d makes new producers wait: %v. Reuse producers instead of creating new ones.",
			led.Topic, led.Index, storage.ErrTooManyProducers)
	}
	return f.abridged()
}

// maintenanceProblems lists background work that fails while its partition is served.
func (b *Broker) maintenanceProblems(troubled []ownership.Leading) (f findings) {
	for _, led := range troubled {
		if err := led.Partition.CompactionError(); err != nil && led.Partition.Damage() == nil {
			f.topicf(declare.CompactionFailing, led.Topic, "partition %s-%d is not fully compacted: %v", led.Topic, led.Index, err)
		}
	}
	for _, m := range b.Partitions.Moves() {
		if topic, exists := b.Catalog.Snapshot().ByID(m.Topic); exists && m.Failure != nil {
			f.topicf(declare.MoveFailing, topic.Name, "partition %s-%d cannot be moved to volume %s: %v", topic.Name, m.Partition, m.To, m.Failure)
		}
	}
	return f.abridged()
}
