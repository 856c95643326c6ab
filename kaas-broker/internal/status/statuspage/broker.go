package statuspage

import (
	"fmt"
	"hash/crc32"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// Bounds on one broker's part.
const (
	maxGroups    = 10_000
	maxOffsets   = 100_000
	maxNameRunes = 255
)

// Broker is the Source of an opened broker.
type Broker struct {
	*observe.Broker
	Settings func() config.Values
}

var _ Source = Broker{}

// Counters implements Source.
func (b Broker) Counters() Counters {
	c := Counters{Topics: map[string]Traffic{}, Volumes: map[string]Syncs{}, Calls: b.FileCalls()}
	for topic, counts := range b.Traffic.All(b.topicExists) {
		records, in, out := counts.Read()
		c.Topics[topic] = Traffic{records, in, out}
	}
	for _, v := range b.Stores.Online() {
		count, took := v.Syncs()
		c.Volumes[v.ID()] = Syncs{count, took}
	}
	return c
}

// Ends implements Source.
func (b Broker) Ends() map[PartitionID]int64 {
	leading := b.Partitions.Leading()
	ends := make(map[PartitionID]int64, len(leading))
	for _, led := range leading {
		ends[PartitionID{led.Topic, led.Index}] = led.Partition.Offsets().HighWatermark
	}
	return ends
}

func (b Broker) topicExists(name string) bool {
	_, known := b.Catalog.Snapshot().ByName(name)
	return known
}

// Brokers implements Source.
func (b Broker) Brokers() (self int32, all []assignment.Broker) {
	return b.Config.BrokerID, b.Cluster.Assignment().Brokers
}

// Metadata implements Source.
func (b Broker) Metadata() Metadata {
	a := b.Cluster.Assignment()
	m := Metadata{ClusterID: b.Stores.Cluster.ClusterID(), Controller: a.Controller, Brokers: a.Brokers, Defaults: b.Settings()}
	for _, topic := range b.Catalog.Snapshot().Topics() {
		partitions := make([]Partition, topic.Partitions)
		for i := range topic.Partitions {
			partitions[i] = Partition{Leader: b.Cluster.Leader(topic, i), Volume: topic.Location(i).Volume}
		}
		m.Topics = append(m.Topics, Topic{Name: topic.Name, Partitions: partitions, Overrides: topic.Overrides})
	}
	return m
}

// Part implements Source.
func (b Broker) Part() *Part {
	d, listed := b.Describe(), b.Problems.List()
	// The slots come first, so that one which loads meanwhile counts as missing.
	slots := &adminapi.Coverage{Served: b.Groups.ServedSlots(), Total: b.Stores.Slots.Count()}
	groups, omitted := b.Groups.Summaries(maxGroups, maxOffsets)
	p := &Part{
		Node: d.Node, Version: d.Version, UptimeMs: d.Uptime.Milliseconds(), Controller: d.Controller,
		ProblemList: listed, Load: b.Traffic.Load.Total(),
		Volumes: volumesOf(d), Logs: map[string][]Log{}, OmittedGroups: omitted, Slots: slots,
	}
	if age := d.HeartbeatAgeMs(); age != nil {
		p.HeartbeatAgeMs = *age
	}
	for _, led := range b.Partitions.Leading() {
		offsets, tiers := led.Partition.Offsets(), led.Partition.Tiers()
		p.Logs[led.Topic] = append(p.Logs[led.Topic], Log{
			Partition: led.Index, Start: offsets.LogStart, End: offsets.HighWatermark,
			Bytes: tiers.LocalBytes, Remote: Remote{tiers.RemoteBytes, tiers.CopyLagBytes},
		})
	}
	for _, g := range groups {
		offsets := map[string][]Offset{}
		for _, o := range g.Offsets {
			offsets[o.Topic] = append(offsets[o.Topic], Offset{o.Partition.Partition, o.Offset})
		}
		p.Groups = append(p.Groups, b.withStreams(Group{
			Name: displayName(g.ID), State: g.State.String(), Members: g.Members, Offsets: offsets, Topics: g.Topics,
			Type: g.Type.String(), Consumers: append(consumersOf(g.Consumer), classicConsumersOf(&g, b.topicExists)...),
			DeadLetters: b.deadLettersOf(&g),
		}, &g))
	}
	if p.Controller {
		p.Moves = recentMoves(b.Cluster.Assignment(), b.Cluster.Moves)
		p.MirrorTopics = mirrorTopics(b.Cluster.Mirrors().Statuses())
		known, _ := b.Cluster.Snapshots().Known()
		p.Backups = backupsOf(known)
	}
	return p
}

func (b Broker) deadLettersOf(g *coordinator.GroupSummary) DeadLetters {
	if g.Type != group.Share {
		return DeadLetters{}
	}
	return DeadLetters{displayName(b.Cluster.Policies().Current().Groups[g.ID][groupconfig.DeadLetterTopic]), g.DeadLetters.Written, g.DeadLetters.Dropped}
}

// volumesOf leaves out the volumes that are being opened.
func volumesOf(d *observe.Description) (all []Volume) {
	for _, v := range d.Volumes {
		switch mount := d.MountOf(v.Name); {
		case v.Offline:
			all = append(all, Volume{Name: v.Name, Path: v.Path, Offline: true})
		case v.Unavailable == nil:
			all = append(all, Volume{
				Name: v.Name, Path: mount.Path, FileSystem: mount.Type,
				TotalBytes: v.Usage.Total, FreeBytes: v.Usage.Free, Full: v.Full != nil,
			})
		}
	}
	return all
}

// displayName escapes control characters and shortens a name that a client has chosen: a group id
// may be any 32 KiB. The checksum keeps shortened names distinct.
func displayName(name string) string {
	text, runes := printable.Text(name[:min(len(name), 4*maxNameRunes+1)]), 0
	for at := range text {
		if runes++; runes > maxNameRunes {
			return fmt.Sprintf("%s…%08x", text[:at], crc32.ChecksumIEEE([]byte(name)))
		}
	}
	return text
}
