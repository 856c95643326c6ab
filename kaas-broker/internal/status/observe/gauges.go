package observe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
)

// Gauges read the state of the broker each time that metrics are collected.
type Gauges struct {
	broker       *Broker
	registration metric.Registration

	controller, partitions, slots, stalled               metric.Int64Observable
	brokers, topics, allPartitions, leaderless           metric.Int64Observable
	volumeTotal, volumeUsable, volumeFull, volumeOffline metric.Int64Observable
	volumeUnsafe, volumeDelegated                        metric.Int64Observable
	moves, moveLeft, calls                               metric.Int64Observable
	controllerChanges, damaged, revocations, problems    metric.Int64Observable
	remoteSize, copyLag, copyAge, remoteOwner            metric.Int64Observable
	logStart, highWatermark, recordEnd, size             metric.Int64Observable
	records, received, sent, decoded, reencoded          metric.Int64Observable
	activeGroup                                          metric.Int64Observable
	uncommitted                                          metric.Int64Observable
	groups, groupOffset, omittedOffsets, transactions    metric.Int64Observable
	storedOffsets, members, sharePartitions              metric.Int64Observable
	transactionalIDs, coordinatorMemory, users, acls     metric.Int64Observable
	quotas                                               metric.Int64Observable
	teamUsed, teamStored, teamLimit                      metric.Int64Observable
	snapshots, lastBackup                                metric.Int64Observable
	streamsGroups, rackPartitions                        metric.Int64Observable
	consumerGroups, load, standby, assignmentSize        metric.Int64Observable
	mirrorTopics, mirrorLagRecords, mirrorLeftBehind     metric.Int64Observable
	mirrorMissed, mirrorSourceUp, mirrorBytes            metric.Int64Observable
	mirrorGroups, mirrorGroupsBlocked                    metric.Int64Observable
	mirrorLag, mirrorOffsetsAge, roundTrip               metric.Float64Observable
	memoryUsed, memoryLimit                              metric.Int64Observable
	oldestTransaction, throttled, aclsAge                metric.Float64Observable
}

// RegisterGauges registers them until Close is called. provider may be nil.
func RegisterGauges(provider metric.MeterProvider, b *Broker) (*Gauges, error) {
	meter := meterOf(provider)
	g := &Gauges{broker: b}
	all, err := g.create(meter)
	if err != nil {
		return nil, fmt.Errorf("metrics: %w", err)
	}
	if g.registration, err = meter.RegisterCallback(g.observe, all...); err != nil {
		return nil, fmt.Errorf("metrics: %w", err)
	}
	return g, nil
}

// Close waits for a collection under way. Afterwards the broker is not read any more.
func (g *Gauges) Close() error { return g.registration.Unregister() }

func (g *Gauges) create(meter metric.Meter) ([]metric.Observable, error) {
	var all []metric.Observable
	var errs []error
	for _, row := range []struct {
		into                    *metric.Int64Observable
		name, unit, description string
	}{
		{&g.problems, "kaas.problems", "{problem}", "Problems that this broker lists, by kind and severity. Several brokers may list the same one."},
		{&g.controller, "kaas.controller", "", "1 on the active controller, 0 on the other brokers."},
		{&g.load, "kaas.broker.load", "", "Bytes produced and fetched a second, plus 64 KiB for each append and each fetch with records, over the last 10 s."},
		{&g.standby, "kaas.broker.standby", "", "1 while this broker is a standby, by reason."},
		{&g.partitions, "kaas.partitions", "{partition}", "Partitions assigned to this broker, by state: led, recovering (being taken over) or failed."},
		{&g.slots, "kaas.coordinator.slots", "{slot}", "Coordinator partitions (slots) assigned to this broker, by state: led, recovering or failed."},
		{&g.damaged, "kaas.partitions.damaged", "{partition}", "Partitions and coordinator partitions of this broker with damaged data, by state: offline or serving."},
		{&g.revocations, "kaas.revocations.pending", "", "1 while revoked access may still be in force, or is revoked only in memory."},
		{&g.stalled, "kaas.storage.stalled", "", "1 while a partition is out of service because a file operation timed out."},
		{&g.brokers, "kaas.cluster.brokers", "{broker}", "Brokers by state: alive, draining or fenced (dead or cut off). Reported by the active controller."},
		{&g.topics, "kaas.cluster.topics", "{topic}", "Topics in the cluster. Reported by the active controller."},
		{&g.allPartitions, "kaas.cluster.partitions", "{partition}", "Partitions of all topics. Reported by the active controller."},
		{&g.users, "kaas.cluster.users", "{user}", "Users with stored credentials. Reported by the active controller."},
		{&g.acls, "kaas.cluster.acls", "{acl}", "Stored ACLs. Reported by the active controller."},
		{&g.quotas, "kaas.cluster.quotas", "{quota}", "Stored client quotas. Reported by the active controller."},
		{&g.leaderless, "kaas.cluster.partitions.leaderless", "{partition}", "Partitions without a leader. Reported by the active controller."},
		{&g.assignmentSize, "kaas.cluster.assignment.size", "By", "Size of the stored list of topics, brokers and leaders. Reported by the active controller."},
		{&g.volumeTotal, "kaas.log.dir.total.bytes", "By", "Size of the file system, by volume."},
		{&g.volumeUsable, "kaas.log.dir.usable.bytes", "By", "Free space of the file system, as last measured, by volume."},
		{&g.volumeFull, "kaas.log.dir.full", "", "1 while a volume refuses records because it is full."},
		{&g.volumeOffline, "kaas.log.dir.away", "", "1 while a volume is offline on this broker."},
		{&g.volumeUnsafe, "kaas.log.dir.unsafe", "", "1 once this broker has found that a volume does not fence."},
		{&g.volumeDelegated, "kaas.log.dir.delegations", "", "1 once this broker has found NFS directory delegations in use on a volume."},
		{&g.moves, "kaas.log.dir.moves", "{partition}", "Partitions that this broker is moving to a volume, by state: moving (or queued), or failed."},
		{&g.moveLeft, "kaas.log.dir.moves.left", "By", "Bytes still to be copied for partitions that are moving to a volume."},
		{&g.teamUsed, "kaas.team.used", "By", "Bytes that count against a team's maxBytes, in the whole cluster, by the team's prefix. Every broker reports it."},
		{&g.teamStored, "kaas.team.stored", "By", "A team's used bytes without the rounding of small segments to 1 MiB, by its prefix. Every broker reports it."},
		{&g.teamLimit, "kaas.team.limit", "By", "The maxBytes of each team that has one, by its prefix. Every broker reports it."},
		{&g.remoteSize, "kaas.storage.remote.size", "By", "Bytes in the remote store of the partitions that this broker leads, by topic."},
		{&g.copyLag, "kaas.storage.remote.copy.lag", "By", "Bytes that this broker has yet to upload to the remote store, by topic."},
		{&g.copyAge, "kaas.storage.remote.copy.age", "s", "How long the oldest record that this broker has yet to upload has waited, by topic."},
		{&g.remoteOwner, "kaas.storage.remote.owner", "", "1 while this broker may change the remote store. Reported while it leads a tiered partition."},
		{&g.logStart, "kaas.partition.log_start", "{offset}", "Log start offset of each partition that this broker leads."},
		{&g.highWatermark, "kaas.partition.high_watermark", "{offset}", "High watermark of each partition that this broker leads."},
		{&g.recordEnd, "kaas.partition.record_end", "{offset}", "Offset after the last committed record of each quiet partition that ends with transaction markers or aborted records."},
		{&g.size, "kaas.partition.size", "By", "Local size of each partition that this broker leads."},
		{&g.snapshots, "kaas.snapshots", "{snapshot}", "Snapshots of the cluster. Reported by the active controller."},
		{&g.lastBackup, "kaas.backup.last.timestamp", "s", "Unix time of the newest snapshot that was deleted with --backed-up. Reported by the active controller."},
		{&g.mirrorTopics, "kaas.mirror.topics", "{topic}", "Topics of each mirror, by state. Reported by the active controller."},
		{&g.mirrorLagRecords, "kaas.mirror.lag.records", "{record}", "Records still to be copied, by mirror and topic. Reported by the active controller."},
		{&g.mirrorMissed, "kaas.mirror.records.missed", "{record}", "Records that the source deleted before they were copied, by mirror and topic. Reported by the active controller."},
		{&g.mirrorSourceUp, "kaas.mirror.source.up", "", "1 while the source of a mirror can be read, 0 while that fails. Reported by the active controller."},
		{&g.mirrorGroups, "kaas.mirror.groups", "{group}", "Groups of each mirror, by state: current, behind or local. Reported by the active controller."},
		{&g.mirrorGroupsBlocked, "kaas.mirror.groups.blocked", "{group}", "Groups whose offsets cannot be imported, by mirror. Reported by the active controller."},
		{&g.mirrorLeftBehind, "kaas.mirror.records.left_behind", "{record}", "Records on the source beyond the promoted offsets, by mirror and topic. Reported by the active controller."},
	} {
		gauge, err := meter.Int64ObservableGauge(row.name, metric.WithUnit(row.unit), metric.WithDescription(row.description))
		*row.into, all, errs = gauge, append(all, gauge), append(errs, err)
	}
	ofCoordinator, coordinatorErr := g.createCoordinator(meter)
	counters, countersErr := g.createCounters(meter)
	times, timesErr := g.createTimes(meter)
	memory, memoryErr := g.createMemory(meter)
	return slices.Concat(all, ofCoordinator, counters, times, memory), errors.Join(append(errs, memoryErr, coordinatorErr, countersErr, timesErr)...)
}

func (g *Gauges) createCounters(meter metric.Meter) ([]metric.Observable, error) {
	var all []metric.Observable
	var errs []error
	for _, row := range []struct {
		into                    *metric.Int64Observable
		name, unit, description string
	}{
		{&g.controllerChanges, "kaas.controller.changes", "{change}", "Changes of the active controller since the cluster was created: the controller epoch."},
		{&g.records, "kaas.topic.records", "{record}", "Records that clients have produced, by topic."},
		{&g.received, "kaas.topic.received", "By", "Bytes of record batches that clients have produced, by topic."},
		{&g.sent, "kaas.topic.sent", "By", "Bytes of record batches that clients have fetched, by topic."},
		{&g.mirrorBytes, "kaas.mirror.bytes", "By", "Bytes of record batches that this broker has copied from a source, by mirror."},
		{&g.calls, "kaas.storage.calls", "{call}", "Calls to the file system, by volume and kind."},
		{&g.decoded, "kaas.codec.batches.decoded", "{batch}", "Batches whose records were decoded, by call site."},
		{&g.reencoded, "kaas.codec.batches.reencoded", "{batch}", "Batches that were re-encoded, by call site."},
	} {
		counter, err := meter.Int64ObservableCounter(row.name, metric.WithUnit(row.unit), metric.WithDescription(row.description))
		*row.into, all, errs = counter, append(all, counter), append(errs, err)
	}
	return all, errors.Join(errs...)
}

// createTimes creates the instruments that measure seconds.
func (g *Gauges) createTimes(meter metric.Meter) ([]metric.Observable, error) {
	throttled, err := meter.Float64ObservableCounter("kaas.quota.throttle", metric.WithUnit("s"),
		metric.WithDescription("Time for which clients were throttled, by quota type, user and client id."))
	g.throttled = throttled
	all, errs := []metric.Observable{throttled}, []error{err}
	for _, row := range []struct {
		into                    *metric.Float64Observable
		name, unit, description string
	}{
		{&g.oldestTransaction, "kaas.transactions.oldest.age", "s", "Age of the oldest open transaction; 0 without one."},
		{&g.aclsAge, "kaas.acls.age", "s", "Time since this broker last confirmed that its ACLs and users are current."},
		{&g.roundTrip, "kaas.heartbeat.round_trip", "s", "Time that this broker's last heartbeat took to the active controller and back."},
		{&g.mirrorLag, "kaas.mirror.lag", "s", "Age of the source's newest high watermark that is durable here, by mirror and topic. Reported by the active controller."},
		{&g.mirrorOffsetsAge, "kaas.mirror.offsets.age", "s", "Age of the imported group offsets, by mirror; 0 while no topic follows. Reported by the active controller."},
	} {
		gauge, err := meter.Float64ObservableGauge(row.name, metric.WithUnit(row.unit), metric.WithDescription(row.description))
		*row.into, all, errs = gauge, append(all, gauge), append(errs, err)
	}
	return all, errors.Join(errs...)
}

// attributes makes the option for an observation.
func attributes(pairs ...attribute.KeyValue) metric.ObserveOption {
	return metric.WithAttributeSet(attribute.NewSet(pairs...))
}

func (g *Gauges) observe(_ context.Context, o metric.Observer) error {
	g.broker.Scraped.Store(new(time.Now()))
	health := g.broker.partitionHealth()
	g.observeCounts(o, g.partitions, health.Counts)
	g.observeCounts(o, g.slots, health.Slots)
	o.ObserveFloat64(g.aclsAge, g.broker.Cluster.PolicyAge().Seconds())
	controller := g.broker.Cluster.IsController()
	o.ObserveInt64(g.controller, oneIf(controller))
	if session, has := g.broker.Cluster.Session(); has { // an epoch outlives the restart that is often the reason of a change
		o.ObserveInt64(g.controllerChanges, int64(session.Applied.Epoch))
		if session.Measured {
			o.ObserveFloat64(g.roundTrip, session.RoundTrip.Seconds())
		}
	}
	if controller {
		g.observeCluster(o)
		g.observeMirrors(o)
		g.observeSnapshots(o)
	}
	g.observeProblems(o)
	g.observePlacement(o)
	g.observeVolumes(o)
	g.observeMoves(o)
	g.observeCalls(o)
	g.observeLogs(o)
	g.observeTiering(o)
	g.observeTraffic(o)
	g.observeCoordinator(o)
	g.observeMemory(o)
	g.observeQuotas(o)
	g.observeTeams(o)
	return nil
}

func oneIf(is bool) int64 {
	if is {
		return 1
	}
	return 0
}

func (g *Gauges) observeCounts(o metric.Observer, gauge metric.Int64Observable, c ownership.Counts) {
	for state, count := range map[string]int{"led": c.Served, "recovering": c.Recovering, "failed": len(c.Failed)} {
		o.ObserveInt64(gauge, int64(count), attributes(attribute.String("state", state)))
	}
}

func (g *Gauges) observeVolumes(o metric.Observer) {
	for _, v := range g.broker.Stores.Online() {
		of, usage := attributes(attribute.String("volume", v.ID())), v.Usage()
		o.ObserveInt64(g.volumeTotal, usage.Total, of)
		o.ObserveInt64(g.volumeUsable, usage.Free, of)
	}
	for _, f := range g.broker.Stores.FileSystems() {
		o.ObserveInt64(g.volumeDelegated, oneIf(f.DirectoryDelegations != ""), attributes(attribute.String("volume", f.Volume)))
	}
}

func (g *Gauges) observeLogs(o metric.Observer) {
	for _, led := range g.broker.Partitions.Leading() {
		of, bounds := attributes(attribute.String("topic", led.Topic), attribute.Int("partition", int(led.Index))), led.Partition.Offsets()
		o.ObserveInt64(g.logStart, bounds.LogStart, of)
		o.ObserveInt64(g.highWatermark, bounds.HighWatermark, of)
		o.ObserveInt64(g.size, led.Partition.Size(), of)
		if end, known := g.broker.recordEnds.End(led.Partition); known {
			o.ObserveInt64(g.recordEnd, end, of)
		}
	}
}

func (g *Gauges) observeTraffic(o metric.Observer) {
	topics := g.broker.Catalog.Snapshot()
	exists := func(name string) bool {
		_, known := topics.ByName(name)
		return known
	}
	for topic, counts := range g.broker.Traffic.All(exists) {
		of := attributes(attribute.String("topic", topic))
		records, received, sent := counts.Read()
		o.ObserveInt64(g.records, records, of)
		o.ObserveInt64(g.received, received, of)
		o.ObserveInt64(g.sent, sent, of)
	}
	for mirror, bytes := range g.broker.MirroredBytes() {
		o.ObserveInt64(g.mirrorBytes, bytes, attributes(attribute.String("mirror", mirror)))
	}
	for site, counts := range g.broker.DecodeCounters.Snapshot() {
		of := attributes(attribute.String("site", string(site)))
		o.ObserveInt64(g.decoded, int64(counts.Decoded), of)
		o.ObserveInt64(g.reencoded, int64(counts.Reencoded), of)
	}
}
