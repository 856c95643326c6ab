package readme

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

func (c *client) createTopic(name string, settings map[string]string) {
	c.t.Helper()
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: partitions, ReplicationFactor: 1}
	for key, value := range settings {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(c.t.Context(), c)
	must.Succeed(c.t, err)
	must.Succeed(c.t, kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

// settings returns the settings that a topic has of its own.
func (c *client) settings(topic string) map[string]string {
	c.t.Helper()
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}}
	response, err := request.RequestWith(c.t.Context(), c)
	must.Succeed(c.t, err)
	must.Succeed(c.t, kerr.ErrorForCode(response.Resources[0].ErrorCode))
	own := map[string]string{}
	for _, entry := range response.Resources[0].Configs {
		if entry.Source == kmsg.ConfigSourceDynamicTopicConfig {
			own[entry.Name] = *entry.Value
		}
	}
	return own
}

// createACLs takes lines of principal, host, permission, operation, type, pattern type and name.
func (c *client) createACLs(lines ...string) {
	c.t.Helper()
	request := kmsg.NewPtrCreateACLsRequest()
	for _, line := range lines {
		words := strings.Fields(line)
		acl := kmsg.CreateACLsRequestCreation{Principal: words[0], Host: words[1], ResourceName: words[6]}
		must.Succeed(c.t, acl.PermissionType.UnmarshalText([]byte(words[2])))
		must.Succeed(c.t, acl.Operation.UnmarshalText([]byte(words[3])))
		must.Succeed(c.t, acl.ResourceType.UnmarshalText([]byte(words[4])))
		must.Succeed(c.t, acl.ResourcePatternType.UnmarshalText([]byte(words[5])))
		request.Creations = append(request.Creations, acl)
	}
	response, err := request.RequestWith(c.t.Context(), c)
	must.Succeed(c.t, err)
	for _, result := range response.Results {
		must.Succeed(c.t, kerr.ErrorForCode(result.ErrorCode))
	}
}

// acls returns all ACLs, sorted, in the form that createACLs takes.
func (c *client) acls() []string {
	c.t.Helper()
	request := kmsg.NewPtrDescribeACLsRequest()
	request.ResourceType, request.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	request.Operation, request.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	response, err := request.RequestWith(c.t.Context(), c)
	must.Succeed(c.t, err)
	must.Succeed(c.t, kerr.ErrorForCode(response.ErrorCode))
	var lines []string
	for _, resource := range response.Resources {
		for _, acl := range resource.ACLs {
			lines = append(lines, fmt.Sprintf("%s %s %s %s %s %s %s", acl.Principal, acl.Host, acl.PermissionType, acl.Operation,
				resource.ResourceType, resource.ResourcePatternType, resource.ResourceName))
		}
	}
	slices.Sort(lines)
	return lines
}

func (c *client) setQuota(user, key string, value float64) {
	c.t.Helper()
	request := kmsg.NewPtrAlterClientQuotasRequest()
	request.Entries = []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &user}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: key, Value: value}},
	}}
	response, err := request.RequestWith(c.t.Context(), c)
	must.Succeed(c.t, err)
	must.Succeed(c.t, kerr.ErrorForCode(response.Entries[0].ErrorCode))
}

// quotas returns the values by user and key.
func (c *client) quotas() map[string]float64 {
	c.t.Helper()
	response, err := kmsg.NewPtrDescribeClientQuotasRequest().RequestWith(c.t.Context(), c)
	must.Succeed(c.t, err)
	must.Succeed(c.t, kerr.ErrorForCode(response.ErrorCode))
	values := map[string]float64{}
	for _, entry := range response.Entries {
		for _, value := range entry.Values {
			values[*entry.Entity[0].Name+" "+value.Key] = value.Value
		}
	}
	return values
}
