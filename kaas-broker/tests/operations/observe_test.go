package operations

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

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
	metadata   map[string]kmsg.MetadataResponseTopic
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

func (s *site) awaitView() (*model.View, error) {
	for deadline := time.Now().Add(settleTimeout); ; time.Sleep(time.Second) {
		if view, err := s.observe(); err == nil || time.Now().After(deadline) {
			return view, err
		}
	}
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
		o.controller, o.ids = metadata.ControllerID, map[string][16]byte{}
		o.metadata = map[string]kmsg.MetadataResponseTopic{}
		summary := fmt.Sprint("controller ", o.controller)
		for _, t := range metadata.Topics {
			topic := &model.TopicView{ID: admin.FormatTopicID(t.TopicID), Config: map[string]string{}}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, &model.PartitionView{
					Leader: int(p.Leader), Replicas: len(p.Replicas), Positions: map[string]int64{},
					Fetched: map[int64]model.Response{}, Offsets: map[string]model.Response{},
				})
				summary += fmt.Sprintf(", %s/%d at %d", topic.ID, p.Partition, p.Leader)
			}
			o.view.Topics[*t.Topic], o.ids[*t.Topic], o.metadata[*t.Topic] = topic, t.TopicID, t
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
	for _, name := range groupNames {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: name})
	}
	response, err := call[*kmsg.DescribeConfigsResponse](o.client, o.anyBroker, request)
	if err != nil {
		return err
	}
	for _, resource := range response.Resources {
		if name := resource.ResourceName; resource.ResourceType == kmsg.ConfigResourceTypeTopic {
			o.view.Topics[name].Response = wholeResponse(struct{ Metadata, DescribeConfigs any }{o.metadata[name], resource})
		}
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
		groups, err := call[*kmsg.ListGroupsResponse](o.client, node, &kmsg.ListGroupsRequest{Version: 5})
		if err != nil {
			return err
		}
		for _, g := range groups.Groups {
			seen := &model.GroupView{Share: g.ProtocolType == "share", HasMembers: g.GroupState != "Empty", Type: g.GroupType}
			if o.view.Groups[g.Group] = seen; seen.Type == model.Streams {
				if seen.Streams, err = o.streamsGroup(node, g.Group); err != nil {
					return err
				}
			}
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
	deleted, err := askController(o, adminapi.OpListDeletedTopics, adminapi.None{})
	if err != nil {
		return err
	}
	for _, t := range deleted {
		o.view.Deleted[admin.FormatTopicID(t.ID)] = t.Name
	}
	mirrors, err := askController(o, adminapi.OpDescribeMirrors, adminapi.MirrorQuery{})
	if err != nil {
		return err
	}
	for _, m := range mirrors {
		o.view.Mirrors = append(o.view.Mirrors, m.Name)
	}
	list, err := askController(o, adminapi.OpListSnapshots, adminapi.SnapshotQuery{})
	for _, s := range list.Snapshots {
		o.view.Snapshots[s.Name] = s.Error == ""
	}
	if slices.ContainsFunc(list.Creations, func(c adminapi.SnapshotCreation) bool { return c.Activity != "" }) {
		return fmt.Errorf("a snapshot is being created: %+v", list.Creations)
	}
	return err
}

func askController[Q, A any](o *observer, operation adminapi.Operation[Q, A], request Q) (answer A, _ error) {
	response, err := call[*kmsg.DescribeConfigsResponse](o.client, toNode(o.controller), operation.Request(request, 30*time.Second))
	if err != nil {
		return answer, err
	}
	return operation.Result(response)
}
