package damage

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// facts are what clients see, by name. Each has a value or an error.
type facts map[string]fact

type fact struct {
	value string
	err   error
}

func (f facts) add(name string, find func() (any, error)) {
	value, err := find()
	f[name] = fact{fmt.Sprint(value), err}
}

// read changes nothing.
func (c *client) read() facts {
	f := facts{}
	for _, topic := range topics {
		f.add("records of "+topic, func() (any, error) { return c.records(topic, readUncommitted, 1<<20) })
		f.add("committed records of "+topic, func() (any, error) { return c.records(topic, readCommitted, 1) })
		f.add("searches by time in "+topic, func() (any, error) { return c.searches(topic) })
		f.add("settings of "+topic, func() (any, error) { return c.settings(topic) })
	}
	f.add("topics", c.topicIDs)
	f.add("committed offsets", c.offsets)
	for _, id := range []string{"ended", "open"} {
		f.add("transaction "+id, func() (any, error) {
			s, err := c.transaction(id)
			return []any{s.State, s.ProducerID, s.ProducerEpoch}, err
		})
	}
	f.add("ACLs", c.acls)
	f.add("users", func() (any, error) {
		response, err := ask[*kmsg.DescribeUserSCRAMCredentialsResponse](c, &kmsg.DescribeUserSCRAMCredentialsRequest{})
		if err != nil {
			return nil, err
		}
		var found []string
		for _, user := range response.Results {
			found = append(found, fmt.Sprint(user.User, user.CredentialInfos))
		}
		return found, nil
	})
	return f
}

// resume continues the clients of the workload, and starts new ones.
func (c *client) resume(h *history) facts {
	f := facts{}
	f.add("offset of a retried record", func() (any, error) {
		sender := h.sender
		sender.sequence--
		offset, err := c.produce(clicks, &sender, "key 9", recordSize)
		return offset - h.lastClick, err
	})
	f.add("a new producer id is unused", func() (any, error) {
		p, err := c.newProducer(nil)
		return err == nil && p.id > h.highestProducer, err
	})
	for _, topic := range topics {
		f.add("next offset of "+topic, func() (any, error) {
			p, err := c.newProducer(nil)
			if err != nil {
				return nil, err
			}
			return c.produce(topic, p, "new", 10)
		})
	}
	f.add("end of the open transaction", func() (any, error) {
		if err := c.end(&h.open, true); err != nil {
			return nil, err
		}
		records, err := c.consume(payments, readCommitted, 1<<20)
		var keys []string
		for _, r := range records {
			if r.Attrs.IsTransactional() {
				keys = append(keys, string(r.Key))
			}
		}
		return keys, err
	})
	f.add("a new ACL", func() (any, error) { return nil, c.createACL(kmsg.ACLPermissionTypeDeny, orders) })
	return f
}

func (c *client) records(topic string, isolation int8, limit int32) (found []string, err error) {
	records, err := c.consume(topic, isolation, limit)
	for _, r := range records {
		found = append(found, fmt.Sprintf("%d:%s:%08x:%d", r.Offset, r.Key, crc32.ChecksumIEEE(r.Value), r.LeaderEpoch))
	}
	return found, err
}

// searches looks up the timestamp of each record.
func (c *client) searches(topic string) (found []int64, err error) {
	records, err := c.consume(topic, readUncommitted, 1<<20)
	for _, r := range records {
		offset, err := c.listOffset(topic, r.Timestamp.UnixMilli(), readUncommitted)
		if err != nil {
			return nil, err
		}
		found = append(found, offset)
	}
	return found, err
}

func (c *client) settings(topic string) (found []string, err error) {
	response, err := ask[*kmsg.DescribeConfigsResponse](c, &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
	}}})
	if err != nil {
		return nil, err
	}
	for _, entry := range response.Resources[0].Configs {
		if entry.Source == kmsg.ConfigSourceDynamicTopicConfig {
			found = append(found, entry.Name+"="+*entry.Value)
		}
	}
	return found, nil
}

// topicIDs ignores the errors of single partitions.
func (c *client) topicIDs() (any, error) {
	response, err := c.send(&kmsg.MetadataRequest{})
	if err != nil {
		return nil, err
	}
	metadata := response.(*kmsg.MetadataResponse)
	found := []string{*metadata.ClusterID}
	for _, topic := range metadata.Topics {
		found = append(found, fmt.Sprintf("%s:%x:%d", *topic.Topic, topic.TopicID, len(topic.Partitions)))
	}
	return slices.Sorted(slices.Values(found)), nil
}

func (c *client) offsets() (any, error) {
	response, err := ask[*kmsg.OffsetFetchResponse](c, &kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{{Group: group}}})
	if err != nil {
		return nil, err
	}
	var found []string
	for _, topic := range response.Groups[0].Topics {
		found = append(found, fmt.Sprint(topic.Topic, ":", topic.Partitions[0].Offset))
	}
	return slices.Sorted(slices.Values(found)), nil
}

func (c *client) acls() (any, error) {
	response, err := ask[*kmsg.DescribeACLsResponse](c, &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	})
	if err != nil {
		return nil, err
	}
	var found []string
	for _, r := range response.Resources {
		for _, acl := range r.ACLs {
			found = append(found, strings.Join([]string{acl.PermissionType.String(), acl.Principal, acl.Host, acl.Operation.String(), r.ResourceName}, ":"))
		}
	}
	return slices.Sorted(slices.Values(found)), nil
}
