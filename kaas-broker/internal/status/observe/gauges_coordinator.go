package observe

import (
	"errors"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

func (g *Gauges) createCoordinator(meter metric.Meter) ([]metric.Observable, error) {
	var all []metric.Observable
	var errs []error
	for _, row := range []struct {
		into                    *metric.Int64Observable
		name, unit, description string
	}{
		{&g.groups, "kaas.groups", "{group}", "Groups that this broker coordinates, by state."},
		{&g.consumerGroups, "kaas.consumer.protocol.groups", "{group}", "Groups of the consumer protocol (KIP-848) that this broker coordinates, by state."},
		{&g.rackPartitions, "kaas.consumer.rack.partitions", "{partition}", "Assigned partitions of the rack-aware groups of the consumer protocol that this broker coordinates, by whether their leader is in their member's rack."},
		{&g.streamsGroups, "kaas.streams.groups", "{group}", "Streams groups (KIP-1071) that this broker coordinates, by state."},
		{&g.groupOffset, "kaas.group.offset", "{offset}", "Committed offset, by group, topic and partition. For a share group: the first undelivered offset minus the unfinished records."},
		{&g.uncommitted, "kaas.group.uncommitted", "{partition}", "1 for each partition without a committed offset in the topics that a group reads. All of its records are lag."},
		{&g.activeGroup, "kaas.group.active", "{group}", "1 for each group of kaas.group.offset or kaas.group.uncommitted that has members, or a standalone consumer that has committed within ten minutes."},
		{&g.omittedOffsets, "kaas.group.offsets.omitted", "{offset}", "Series that kaas.group.offset and kaas.group.uncommitted leave out because there are too many."},
		{&g.transactions, "kaas.transactions.open", "{transaction}", "Transactions that have not completed, by state: Ongoing, PrepareCommit or PrepareAbort."},
		{&g.storedOffsets, "kaas.group.offsets.stored", "{offset}", "Committed offsets that this broker coordinates, including those of soft-deleted topics."},
		{&g.members, "kaas.group.members", "{member}", "Members of the groups that this broker coordinates."},
		{&g.sharePartitions, "kaas.share.partitions", "{partition}", "Pairs of a share group and a partition whose state this broker coordinates."},
		{&g.transactionalIDs, "kaas.transactional.ids", "{id}", "Transactional ids that this broker coordinates."},
		{&g.coordinatorMemory, "kaas.coordinator.memory", "By", "Estimated heap of the groups, offsets and transactional ids that this broker coordinates."},
	} {
		gauge, err := meter.Int64ObservableGauge(row.name, metric.WithUnit(row.unit), metric.WithDescription(row.description))
		*row.into, all, errs = gauge, append(all, gauge), append(errs, err)
	}
	return all, errors.Join(errs...)
}

func (g *Gauges) observeCoordinator(o metric.Observer) {
	census := g.broker.Groups.Census(g.broker.Config.Values.MaxOffsetSeries())
	for state, count := range census.Groups {
		o.ObserveInt64(g.groups, int64(count), attributes(attribute.String("state", state.String())))
	}
	for state, count := range census.ConsumerGroups {
		o.ObserveInt64(g.consumerGroups, int64(count), attributes(attribute.String("state", state.String())))
	}
	for state, count := range census.StreamsGroups {
		o.ObserveInt64(g.streamsGroups, int64(count), attributes(attribute.String("state", state.String())))
	}
	for state, count := range census.Transactions {
		o.ObserveInt64(g.transactions, int64(count), attributes(attribute.String("state", state.String())))
	}
	o.ObserveInt64(g.rackPartitions, int64(census.LocalPartitions), attributes(attribute.String("local", "true")))
	o.ObserveInt64(g.rackPartitions, int64(census.RemotePartitions), attributes(attribute.String("local", "false")))
	o.ObserveFloat64(g.oldestTransaction, census.OldestTransaction.Seconds())
	for _, at := range census.Offsets {
		o.ObserveInt64(g.groupOffset, at.Offset, groupPartition(at.Group, at.Partition))
	}
	for _, at := range census.Uncommitted {
		o.ObserveInt64(g.uncommitted, 1, groupPartition(at.Group, at.Partition))
	}
	for _, id := range census.ActiveGroups {
		o.ObserveInt64(g.activeGroup, 1, attributes(attribute.String("group", id)))
	}
	o.ObserveInt64(g.omittedOffsets, int64(census.OmittedOffsets))
	o.ObserveInt64(g.members, int64(census.Members))
	o.ObserveInt64(g.sharePartitions, int64(census.SharePartitions))
	usage := g.broker.Groups.Usage()
	o.ObserveInt64(g.storedOffsets, usage.Offsets)
	o.ObserveInt64(g.transactionalIDs, usage.TransactionalIDs)
	o.ObserveInt64(g.coordinatorMemory, usage.MemoryBytes)
}

func groupPartition(group string, at offset.Partition) metric.ObserveOption {
	return attributes(attribute.String("group", group), attribute.String("topic", at.Topic), attribute.Int("partition", int(at.Partition)))
}
