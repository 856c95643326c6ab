package upgrade

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// observation is what clients see, by the name of the section.
type observation map[string]lines

// section is one part of an observation. Fixtures contain its lines, so their form cannot change.
// Lines leave out what a restart may change: leaders, coordinators and their present epochs.
type section struct {
	name string
	// read may use the earlier sections of the recorded observation.
	read func(c *client, recorded observation) lines
	// ofPartition is set if the section has the lines of each partition, by topic name.
	ofPartition func(*client, partition) lines
	// merged sections combine responses of several brokers, which miss what is changing its leader.
	merged        bool
	clusterOnly   bool
	level3Only    bool
	level4Only    bool
	level5Only    bool
	snapshotsOnly bool
}

const (
	groupsSection       = "groups"
	transactionsSection = "transactional ids"
)

var sections = []section{
	{name: "topics", read: (*client).topics},
	{name: "topic configs", read: (*client).topicConfigs},
	partitionSection("offsets", (*client).offsets),
	partitionSection("records", (*client).records),
	partitionSection("committed records", (*client).committedRecords),
	partitionSection("record lookups", (*client).lookups),
	partitionSection("producers", (*client).producers),
	{name: groupsSection, read: (*client).groups, merged: true},
	{name: "group members", read: (*client).members},
	{name: "group offsets", read: (*client).groupOffsets},
	{name: transactionsSection, read: (*client).transactionalIDs, merged: true},
	{name: "transactions", read: (*client).transactions},
	{name: "users", read: (*client).users, clusterOnly: true},
	{name: "ACLs", read: (*client).acls, clusterOnly: true},
	{name: "quotas", read: (*client).quotas, clusterOnly: true},
	{name: "broker configs", read: (*client).brokerConfigs, clusterOnly: true},
	{name: "log dirs", read: (*client).logDirs, clusterOnly: true, merged: true},
	{name: "features", read: (*client).features, level3Only: true},
	{name: "consumer group", read: (*client).consumerGroup, level3Only: true},
	{name: "local start", read: (*client).localStart, level4Only: true},
	{name: "mirror", read: (*client).mirror, level4Only: true, merged: true},
	{name: "share group", read: (*client).shareGroup, level4Only: true, merged: true},
	{name: "snapshots", read: (*client).snapshots, snapshotsOnly: true, merged: true},
	{name: "streams group", read: (*client).streamsGroup, level5Only: true},
}

func (c *client) observe(f *fixture) observation {
	seen := observation{}
	for _, s := range sections {
		if s.clusterOnly && !f.isCluster() || s.level3Only && !f.Release.HasLevel3() || s.level4Only && !f.Release.HasLevel4() ||
			s.snapshotsOnly && !f.Release.HasSnapshots() || s.level5Only && !f.Release.HasLevel5() {
			continue
		}
		if seen[s.name] = s.read(c, seen); len(seen[s.name]) == 0 {
			c.t.Errorf("the workload left section %q empty", s.name)
		}
	}
	return seen
}

// observeAgain replaces the lines of one partition.
func (c *client) observeAgain(seen observation, p partition) {
	prefix := p.String() + " "
	for _, s := range sections {
		if s.ofPartition == nil {
			continue
		}
		all := slices.DeleteFunc(seen[s.name], func(line string) bool { return strings.HasPrefix(line, prefix) })
		at, _ := slices.BinarySearch(all, prefix)
		for i, line := range s.ofPartition(c, p) {
			all = slices.Insert(all, at+i, prefix+line)
		}
		seen[s.name] = all
	}
}

// compare fails the test unless the client sees what was recorded.
func (c *client) compare(recorded observation) {
	c.t.Helper()
	compared := 0
	for _, s := range sections {
		want, has := recorded[s.name]
		if !has {
			continue
		}
		compared++
		check := func() error { return difference(s.name, s.read(c, recorded), want) }
		if s.merged {
			harness.Eventually(c.t, timeout, check)
		} else if err := check(); err != nil {
			c.t.Error(err)
		}
	}
	if compared != len(recorded) {
		c.t.Errorf("only %d of the %d recorded sections are known", compared, len(recorded))
	}
	if c.t.Failed() {
		c.t.FailNow()
	}
}

func difference(what string, got, want lines) error {
	if slices.Equal(got, want) {
		return nil
	}
	return fmt.Errorf("%s: got\n\t%s\nwant\n\t%s", what, strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
}

type lines []string

func (l *lines) addf(format string, arguments ...any) {
	*l = append(*l, fmt.Sprintf(format, arguments...))
}

func (l lines) sorted() lines { return slices.Sorted(slices.Values(l)) }

func text(s *string) string {
	if s == nil {
		return "null"
	}
	return *s
}

func (c *client) metadata() *kmsg.MetadataResponse {
	response := ask[*kmsg.MetadataResponse](c, &kmsg.MetadataRequest{})
	slices.SortFunc(response.Topics, func(a, b kmsg.MetadataResponseTopic) int { return strings.Compare(*a.Topic, *b.Topic) })
	return response
}

func (c *client) topics(observation) (found lines) {
	metadata := c.metadata()
	found.addf("cluster %s", text(metadata.ClusterID))
	for _, topic := range metadata.Topics {
		found.addf("%s: id %x, %d partitions", *topic.Topic, topic.TopicID, len(topic.Partitions))
	}
	return found
}

func (c *client) topicConfigs(observation) (found lines) {
	for _, topic := range c.metadata().Topics {
		found = append(found, c.configs(kmsg.ConfigResourceTypeTopic, *topic.Topic, kmsg.ConfigSourceDynamicTopicConfig)...)
	}
	return found
}

func (c *client) configs(kind kmsg.ConfigResourceType, name string, source kmsg.ConfigSource) (found lines) {
	request := &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: name}}}
	for _, entry := range ask[*kmsg.DescribeConfigsResponse](c, request).Resources[0].Configs {
		if entry.Source == source {
			found.addf("'%s': %s=%s", name, entry.Name, text(entry.Value))
		}
	}
	return found.sorted()
}

func partitionSection(name string, read func(*client, partition) lines) section {
	return section{name: name, read: eachPartition(read), ofPartition: read}
}

func eachPartition(read func(*client, partition) lines) func(*client, observation) lines {
	return func(c *client, _ observation) (found lines) {
		for _, topic := range c.metadata().Topics {
			for index := range int32(len(topic.Partitions)) {
				p := partition{*topic.Topic, index}
				for _, line := range read(c, p) {
					found.addf("%s %s", p, line)
				}
			}
		}
		return found
	}
}

func (c *client) offsets(p partition) (found lines) {
	found.addf("log start %d, last stable %d, high watermark %d, max timestamp at %d",
		c.listOffset(p, earliest, readUncommitted), c.listOffset(p, latest, readCommitted),
		c.listOffset(p, latest, readUncommitted), c.listOffset(p, maxTimestamp, readUncommitted))
	return found
}

func (c *client) records(p partition) (found lines) {
	for _, r := range c.fetch(p, readUncommitted) {
		content := fmt.Sprintf("%s=%s %s", r.Key, r.Value, r.Headers)
		if r.Attrs.IsControl() {
			content = fmt.Sprintf("marker %x %x", r.Key, r.Value)
		} else if r.Value == nil {
			content = fmt.Sprintf("%s tombstone %s", r.Key, r.Headers)
		}
		found.addf("@%d %s; time %d type %d, codec %d, producer %d/%d, transactional %t, leader epoch %d", r.Offset, content,
			r.Timestamp.UnixMilli(), r.Attrs.TimestampType(), r.Attrs.CompressionType(), r.ProducerID, r.ProducerEpoch, r.Attrs.IsTransactional(), r.LeaderEpoch)
	}
	return found
}

func (c *client) committedRecords(p partition) lines { return c.committed(p) }

// lookups asks for each record's timestamp, and for the end of its leader epoch.
func (c *client) lookups(p partition) (found lines) {
	for _, r := range c.fetch(p, readUncommitted) {
		end := ask[*kmsg.OffsetForLeaderEpochResponse](c, &kmsg.OffsetForLeaderEpochRequest{ReplicaID: -1, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{
			Topic: p.topic, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{Partition: p.index, CurrentLeaderEpoch: -1, LeaderEpoch: r.LeaderEpoch}},
		}}}).Topics[0].Partitions[0]
		found.addf("@%d: its time finds %d, epoch %d ends at %d", r.Offset, c.listOffset(p, r.Timestamp.UnixMilli(), readUncommitted), end.LeaderEpoch, end.EndOffset)
	}
	return found
}

// producers leaves out when each was last seen: a takeover dates what it replays.
func (c *client) producers(p partition) (found lines) {
	request := &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: p.topic, Partitions: []int32{p.index}}}}
	for _, a := range ask[*kmsg.DescribeProducersResponse](c, request).Topics[0].Partitions[0].ActiveProducers {
		found.addf("producer %d/%d: last sequence %d, transaction from %d, coordinator epoch %d",
			a.ProducerID, a.ProducerEpoch, a.LastSequence, a.CurrentTxnStartOffset, a.CoordinatorEpoch)
	}
	return found.sorted()
}

func (c *client) groups(observation) (found lines) {
	for _, g := range ask[*kmsg.ListGroupsResponse](c, &kmsg.ListGroupsRequest{}).Groups {
		found = append(found, g.Group)
	}
	return found.sorted()
}

func (c *client) members(recorded observation) (found lines) {
	for _, name := range recorded[groupsSection] {
		g := ask[*kmsg.DescribeGroupsResponse](c, &kmsg.DescribeGroupsRequest{Groups: []string{name}}).Groups[0]
		found.addf("%s: %s, protocol '%s' '%s'", name, g.State, g.ProtocolType, g.Protocol)
		for _, m := range g.Members {
			found.addf("%s: member %s, client %s at %s, subscription %x, assignment %x", name, m.MemberID, m.ClientID, m.ClientHost, m.ProtocolMetadata, m.MemberAssignment)
		}
	}
	return found.sorted()
}

func (c *client) groupOffsets(recorded observation) (found lines) {
	for _, name := range recorded[groupsSection] {
		request := &kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{{Group: name, MemberEpoch: -1}}}
		for _, topic := range ask[*kmsg.OffsetFetchResponse](c, request).Groups[0].Topics {
			for _, p := range topic.Partitions {
				at := partition{topic.Topic, p.Partition}
				_, err := c.stableOffset(name, at)
				found.addf("%s: %s at %d, leader epoch %d, metadata '%s', stable %t", name, at, p.Offset, p.LeaderEpoch, text(p.Metadata), err == nil)
			}
		}
	}
	return found.sorted()
}

func (c *client) transactionalIDs(observation) (found lines) {
	for _, s := range ask[*kmsg.ListTransactionsResponse](c, kmsg.NewPtrListTransactionsRequest()).TransactionStates {
		found = append(found, s.TransactionalID)
	}
	return found.sorted()
}

func (c *client) transactions(recorded observation) (found lines) {
	for _, id := range recorded[transactionsSection] {
		s := c.transaction(id)
		var partitions lines
		for _, topic := range s.Topics {
			partitions.addf("%s %v", topic.Topic, topic.Partitions)
		}
		found.addf("%s: %s, producer %d/%d, started %d, timeout %d, partitions %v",
			id, s.State, s.ProducerID, s.ProducerEpoch, s.StartTimestamp, s.TimeoutMillis, partitions.sorted())
	}
	return found
}
