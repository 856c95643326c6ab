package operations

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

// observer fills a view. An error means that the cluster has not settled, or does not serve.
type observer struct {
	*site
	*client
	view       model.View
	controller int32
}

func (s *site) observe(more ...func(*observer) error) (*model.View, error) {
	o := &observer{site: s, client: s.client(model.Admin), view: model.View{
		Topics: map[string]*model.TopicView{}, Deleted: map[string]string{}, Visible: map[string][]string{}, Groups: map[string]*model.GroupView{},
		Transactions: map[string]bool{}, Snapshots: map[string]bool{}, ACLs: map[model.ACL]bool{},
		Settings: map[string]map[string]string{}, Problems: map[string]string{},
	}}
	o.impatient = true
	defer func() { o.impatient = false }()
	parts := []func(*observer) error{(*observer).topics, (*observer).settings, (*observer).volumes, (*observer).lists, (*observer).records, (*observer).positions, (*observer).offsetsTopic}
	for _, part := range append(parts, more...) {
		if err := part(o); err != nil {
			return nil, err
		}
	}
	for _, p := range s.Problems() {
		if p.Kind != "CleanupPaused" || !isOfOffsetsTopic(p.Message) { // a repair pauses it like any topic
			o.view.Problems[p.Kind] = p.Message
		}
	}
	return &o.view, nil
}

func (o *observer) nodes() (nodes []route) {
	for i := range o.Size() {
		nodes = append(nodes, toNode(int32(i+1)))
	}
	return nodes
}

// topics wants all brokers to agree.
func (o *observer) topics() error {
	var first string
	for _, node := range o.nodes() {
		metadata, err := call[*kmsg.MetadataResponse](o.client, node, &kmsg.MetadataRequest{Version: 12})
		if err != nil {
			return err
		}
		versions, err := call[*kmsg.ApiVersionsResponse](o.client, node, &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "test", ClientSoftwareVersion: "1"})
		if err != nil {
			return err
		}
		for _, feature := range versions.FinalizedFeatures {
			if feature.Name == "kaas.format.level" {
				o.view.Level = int(feature.MaxVersionLevel)
			}
		}
		o.controller, o.ids = metadata.ControllerID, map[string][16]byte{}
		summary := fmt.Sprint("level ", o.view.Level, ", controller ", o.controller)
		for _, t := range metadata.Topics {
			topic := &model.TopicView{ID: admin.FormatTopicID(t.TopicID), Config: map[string]string{}}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, &model.PartitionView{Leader: int(p.Leader), Positions: map[string]int64{}})
				summary += fmt.Sprintf(", %s/%d at %d", topic.ID, p.Partition, p.Leader)
			}
			o.view.Topics[*t.Topic], o.ids[*t.Topic] = topic, t.TopicID
		}
		if first = cmp.Or(first, summary); summary != first || len(metadata.Brokers) != o.Size() || o.controller < 0 {
			return fmt.Errorf("%d brokers are listed; one says %s; another says %s", len(metadata.Brokers), first, summary)
		}
	}
	return nil
}

func (o *observer) partition(topic string, index int32) *model.PartitionView {
	if t := o.view.Topics[topic]; t != nil && int(index) < len(t.Partitions) {
		return t.Partitions[index]
	}
	return nil
}

func (o *observer) settings() error {
	request := &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ConfigNames: []string{brokerSetting, faultSetting}}}}
	for name := range o.view.Topics {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
	}
	if o.view.Level >= 3 {
		for _, name := range groupNames {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: name})
		}
	}
	response, err := call[*kmsg.DescribeConfigsResponse](o.client, o.anyBroker, request)
	if err != nil {
		return err
	}
	for _, resource := range response.Resources {
		for _, c := range resource.Configs {
			switch c.Source {
			case kmsg.ConfigSourceDynamicTopicConfig:
				o.view.Topics[resource.ResourceName].Config[c.Name] = *c.Value
			case kmsg.ConfigSourceGroupConfig:
				o.set("group "+resource.ResourceName, c.Name, *c.Value)
			case kmsg.ConfigSourceDynamicDefaultBrokerConfig:
				if resource.ResourceType == kmsg.ConfigResourceTypeBroker {
					o.set("broker", c.Name, *c.Value)
				}
			}
		}
	}
	return nil
}

func (o *observer) set(owner, key, value string) {
	if o.view.Settings[owner] == nil {
		o.view.Settings[owner] = map[string]string{}
	}
	o.view.Settings[owner][key] = value
}

func (o *observer) volumes() error {
	for _, node := range o.nodes() {
		response, err := call[*kmsg.DescribeLogDirsResponse](o.client, node, &kmsg.DescribeLogDirsRequest{Version: 2})
		if err != nil {
			return err
		}
		for _, dir := range response.Dirs {
			for _, t := range dir.Topics {
				for _, row := range t.Partitions {
					if p := o.partition(t.Topic, row.Partition); p != nil {
						p.Volume += strings.Replace(dir.Dir[1:], "data", "default", 1) // both, during a move
					}
				}
			}
		}
	}
	return nil
}

func (o *observer) lists() error {
	for _, node := range o.nodes() {
		groups, err := call[*kmsg.ListGroupsResponse](o.client, node, &kmsg.ListGroupsRequest{Version: 4})
		if err != nil {
			return err
		}
		for _, g := range groups.Groups {
			o.view.Groups[g.Group] = &model.GroupView{Share: g.ProtocolType == "share", HasMembers: g.GroupState != "Empty"}
		}
		transactions, err := call[*kmsg.ListTransactionsResponse](o.client, node, &kmsg.ListTransactionsRequest{})
		if err != nil {
			return err
		}
		for _, t := range transactions.TransactionStates {
			if strings.HasPrefix(t.TransactionState, "Prepare") {
				return fmt.Errorf("the transaction %s is in the state %s", t.TransactionalID, t.TransactionState)
			} else if t.TransactionState == "Ongoing" {
				o.view.Transactions[t.TransactionalID] = true
			}
		}
	}
	return nil
}

func (o *observer) records() (err error) {
	for name, t := range o.view.Topics {
		for i, p := range t.Partitions {
			const earliest, earliestLocal = -2, -4
			index, leader := int32(i), toNode(int32(p.Leader))
			if p.Start, err = o.offset(leader, name, index, earliest); err != nil {
				return err
			}
			if p.LocalStart = p.Start; o.remote {
				if p.LocalStart, err = o.offset(leader, name, index, earliestLocal); err != nil {
					return err
				}
			}
			if p.Uncommitted, err = o.read(name, index, p, 0); err == nil {
				p.Committed, err = o.read(name, index, p, 1)
			}
			if err != nil {
				return fmt.Errorf("read %s/%d: %w", name, i, err)
			}
		}
	}
	return nil
}

func (o *observer) offset(leader route, topic string, index int32, timestamp int64) (int64, error) {
	response, err := call[*kmsg.ListOffsetsResponse](o.client, leader, &kmsg.ListOffsetsRequest{
		Version: 8, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{
			{Partition: index, CurrentLeaderEpoch: -1, Timestamp: timestamp},
		}}},
	})
	if err != nil {
		return 0, err
	}
	return response.Topics[0].Partitions[0].Offset, nil
}

// read also sets the partition's end and stable offset.
func (o *observer) read(topic string, index int32, p *model.PartitionView, isolation int8) (all []model.Record, _ error) {
	level := []kgo.IsolationLevel{kgo.ReadUncommitted(), kgo.ReadCommitted()}[isolation]
	for offset, empty := p.Start, int32(0); empty < 3; {
		response, err := call[*kmsg.FetchResponse](o.client, toNode(int32(p.Leader)), &kmsg.FetchRequest{
			Version: 11, ReplicaID: -1, MaxWaitMillis: 500 * empty, MinBytes: 1, MaxBytes: 1 << 20, IsolationLevel: isolation, SessionEpoch: -1,
			Topics: []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{
				{Partition: index, CurrentLeaderEpoch: -1, FetchOffset: offset, PartitionMaxBytes: 1 << 20},
			}}},
		})
		if err != nil {
			return nil, err
		}
		row := &response.Topics[0].Partitions[0]
		records, next, err := decode(row, offset, level)
		p.End, p.Stable, all = row.HighWatermark, row.LastStableOffset, append(all, records...)
		if err != nil || next >= []int64{p.End, p.Stable}[isolation] {
			return all, err
		}
		if empty++; next > offset {
			offset, empty = next, 0
		}
	}
	return nil, fmt.Errorf("a consumer cannot get from its last record to the end, %d", p.End)
}

func decode(row *kmsg.FetchResponseTopicPartition, from int64, level kgo.IsolationLevel) (records []model.Record, next int64, _ error) {
	decoded, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: level}, row, decompressor, nil)
	for _, r := range decoded.Records {
		records = append(records, model.Record{Offset: r.Offset, Key: string(r.Key), Value: cmp.Or(string(r.Value), model.Tombstone)})
	}
	return records, next, decoded.Err
}

var decompressor = kgo.DefaultDecompressor()

func (o *observer) positions() error {
	for name, g := range o.view.Groups {
		set := func(topic string, index int32, offset int64) error {
			if p := o.partition(topic, index); p == nil {
				return fmt.Errorf("the group %s has an offset in %s/%d, which does not exist", name, topic, index)
			} else if offset >= 0 {
				p.Positions[name] = offset
			}
			return nil
		}
		read := o.committedOffsets
		if g.Share {
			read = o.startOffsets
		}
		if err := read(name, set); err != nil {
			return err
		}
	}
	return nil
}

func (o *observer) committedOffsets(group string, set func(string, int32, int64) error) error {
	response, err := call[*kmsg.OffsetFetchResponse](o.client, o.coordinator(groupKey, group), &kmsg.OffsetFetchRequest{Version: 7, Group: group})
	for i := 0; err == nil && i < len(response.Topics); i++ {
		for _, p := range response.Topics[i].Partitions {
			err = cmp.Or(err, set(response.Topics[i].Topic, p.Partition, p.Offset))
		}
	}
	return err
}

func (o *observer) startOffsets(group string, set func(string, int32, int64) error) error {
	response, err := call[*kmsg.DescribeShareGroupOffsetsResponse](o.client, o.coordinator(groupKey, group),
		&kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: group}}})
	if err != nil {
		return err
	}
	for _, t := range response.Groups[0].Topics {
		for _, p := range t.Partitions {
			err = cmp.Or(err, set(t.Topic, p.Partition, p.StartOffset))
		}
	}
	return err
}

func (o *observer) access() error {
	if !o.sasl {
		return nil
	}
	acls, err := call[*kmsg.DescribeACLsResponse](o.client, o.anyBroker, &kmsg.DescribeACLsRequest{
		Version: 2, ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	})
	if err != nil {
		return err
	}
	word := func(s fmt.Stringer) string { return strings.ToLower(strings.ReplaceAll(s.String(), "_", "-")) }
	for _, r := range acls.Resources {
		if r.ResourcePatternType == kmsg.ACLResourcePatternTypePrefixed {
			r.ResourceName += "*"
		} else if r.ResourceType == kmsg.ACLResourceTypeCluster {
			r.ResourceName = ""
		}
		for _, a := range r.ACLs {
			o.view.ACLs[model.ACL{
				User: strings.TrimPrefix(a.Principal, "User:"), Deny: a.PermissionType == kmsg.ACLPermissionTypeDeny,
				Operation: word(a.Operation), Type: word(r.ResourceType), Name: r.ResourceName,
			}] = true
		}
	}
	for _, user := range model.Users {
		metadata, err := call[*kmsg.MetadataResponse](o.site.client(user), o.anyBroker, &kmsg.MetadataRequest{Version: 12})
		if err != nil {
			return err
		}
		o.view.Visible[user] = nil
		for _, t := range metadata.Topics {
			o.view.Visible[user] = append(o.view.Visible[user], *t.Topic)
		}
	}
	users, err := call[*kmsg.DescribeUserSCRAMCredentialsResponse](o.client, o.anyBroker, &kmsg.DescribeUserSCRAMCredentialsRequest{})
	if err != nil {
		return err
	}
	for _, u := range users.Results {
		o.view.Users = append(o.view.Users, u.User)
	}
	slices.Sort(o.view.Users)
	quotas, err := call[*kmsg.DescribeClientQuotasResponse](o.client, o.anyBroker, &kmsg.DescribeClientQuotasRequest{})
	if err != nil {
		return err
	}
	for _, entry := range quotas.Entries {
		for _, v := range entry.Values {
			o.set("user "+*entry.Entity[0].Name, v.Key, strconv.FormatFloat(v.Value, 'f', -1, 64))
		}
	}
	return nil
}

// extensions lists what only kaas has.
func (o *observer) extensions() error {
	controller := toNode(o.controller)
	described, err := call[*kmsg.DescribeConfigsResponse](o.client, controller, &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(o.controller), ConfigNames: []string{adminapi.DeletedTopicsKey}},
	}})
	if err != nil {
		return err
	}
	var deleted []adminapi.DeletedTopic
	if err := json.Unmarshal([]byte(*cmp.Or(described.Resources[0].Configs[0].Value, new("no controller"))), &deleted); err != nil {
		return err
	}
	for _, t := range deleted {
		o.view.Deleted[admin.FormatTopicID(t.ID)] = t.Name
	}
	if described, err = call[*kmsg.DescribeConfigsResponse](o.client, controller, adminapi.MirrorStatusRequest("")); err != nil {
		return err
	}
	mirrors, err := adminapi.MirrorStatusResult(described)
	if err != nil {
		return err
	}
	for _, m := range mirrors {
		o.view.Mirrors = append(o.view.Mirrors, m.Name)
	}
	query := &kmsg.DescribeQuorumRequest{Version: 1}
	adminapi.Put(&query.UnknownTags, adminapi.SnapshotQuery{})
	quorum, err := call[*kmsg.DescribeQuorumResponse](o.client, controller, query)
	if quorum == nil {
		return err
	}
	list, _, err := adminapi.Get[adminapi.SnapshotList](&quorum.UnknownTags)
	for _, s := range list.Snapshots {
		o.view.Snapshots[s.Name] = s.Error == ""
	}
	if slices.ContainsFunc(list.Creations, func(c adminapi.SnapshotCreation) bool { return c.Activity != "" }) {
		return fmt.Errorf("a snapshot is being created: %+v", list.Creations)
	}
	return cmp.Or(err, list.Err())
}
