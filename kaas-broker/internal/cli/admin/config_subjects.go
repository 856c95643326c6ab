package admin

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// This file translates between the subjects of manifests, and Kafka's resources and quota entities.

// ResourceOf is for a subject that is no quota.
func ResourceOf(s manifest.Subject) Resource {
	switch {
	case s.Group != "":
		return GroupResource(s.Group)
	case s.ClientMetrics != "":
		return Resource{kmsg.ConfigResourceTypeClientMetrics, s.ClientMetrics}
	case s.Broker == manifest.AllBrokers:
		return BrokerResource("")
	default:
		return BrokerResource(s.Broker)
	}
}

// EntityOf is for a subject that is a quota.
func EntityOf(s manifest.Subject) users.Entity {
	entity := users.Entity{}
	for kind, name := range entityFields(&s) {
		if *name == manifest.DefaultEntity {
			entity[kind] = nil
		} else if *name != "" {
			entity[kind] = name
		}
	}
	return entity
}

// SubjectOf is the inverse of EntityOf. It fails for an entity that no manifest can name.
func SubjectOf(entity users.Entity) (s manifest.Subject, ok bool) {
	fields := entityFields(&s)
	for kind, name := range entity {
		if fields[kind] == nil || name != nil && (*name == "" || *name == manifest.DefaultEntity) {
			return manifest.Subject{}, false
		}
		*fields[kind] = *cmp.Or(name, new(manifest.DefaultEntity))
	}
	return s, s.IsQuota()
}

func entityFields(s *manifest.Subject) map[string]*string {
	return map[string]*string{"user": &s.User, "client-id": &s.ClientID, "ip": &s.IP}
}

// ConfigSubjects lists all that can have dynamic settings, besides topics. Kafka lists the groups that
// have settings only from version 4.1.
func (c *Client) ConfigSubjects(ctx context.Context) ([]manifest.Subject, error) {
	brokers, err := c.liveBrokers(ctx)
	if err != nil {
		return nil, err
	}
	subjects := []manifest.Subject{{Broker: manifest.AllBrokers}}
	for _, id := range brokers {
		subjects = append(subjects, manifest.Subject{Broker: strconv.Itoa(int(id))})
	}
	if offered, err := c.offers(ctx, kmsg.ListConfigResources); !offered {
		return subjects, err
	}
	request := kmsg.NewPtrListConfigResourcesRequest()
	request.ResourceTypes = []int8{int8(kmsg.ConfigResourceTypeGroupConfig), int8(kmsg.ConfigResourceTypeClientMetrics)}
	response, err := request.RequestWith(ctx, c.raw)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("list the groups that have settings: %w", err)
	}
	for _, row := range response.ConfigResources {
		if kmsg.ConfigResourceType(row.Type) == kmsg.ConfigResourceTypeGroupConfig {
			subjects = append(subjects, manifest.Subject{Group: row.Name})
		} else {
			subjects = append(subjects, manifest.Subject{ClientMetrics: row.Name})
		}
	}
	return subjects, nil
}

// Overrides are the dynamic settings of one subject.
type Overrides struct {
	Values map[string]string
	// Secrets are the keys that are set, and whose values the broker does not reveal. They are sorted.
	Secrets []string
	Err     error
}

// DescribeOverrides returns an entry for each subject. None of them may be a quota.
func (c *Client) DescribeOverrides(ctx context.Context, subjects []manifest.Subject) map[manifest.Subject]Overrides {
	resources := make([]Resource, len(subjects))
	for i, s := range subjects {
		resources[i] = ResourceOf(s)
	}
	described := c.describeConfigs(ctx, resources, nil)
	all := make(map[manifest.Subject]Overrides, len(subjects))
	for i, r := range resources {
		o := Overrides{Values: map[string]string{}, Err: described[r].err}
		for _, s := range described[r].settings {
			switch {
			case !s.override:
			case s.Sensitive || s.Value == nil:
				o.Secrets = append(o.Secrets, s.Key)
			default:
				o.Values[s.Key] = *s.Value
			}
		}
		all[subjects[i]] = o
	}
	return all
}
