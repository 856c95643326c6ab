package admin

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file does not use kadm, which can neither name keys nor tell which are read-only, and whose
// methods differ by the kind of resource.

func topicResources(names []string) []Resource {
	resources := make([]Resource, len(names))
	for i, name := range names {
		resources[i] = TopicResource(name)
	}
	return resources
}

// byRequest is Batches for resources, of which each broker needs a request of its own.
func byRequest(resources []Resource, changes func(Resource) int) [][]Resource {
	var shared []Resource
	var own [][]Resource
	for _, r := range resources {
		if _, found := r.broker(); found {
			own = append(own, []Resource{r})
		} else {
			shared = append(shared, r)
		}
	}
	return append(Batches(shared, changes), own...)
}

// describedConfig has the settings of a resource in the order of their keys, or why they are unknown.
type describedConfig struct {
	settings []Setting
	err      error
}

// describeConfigs returns an entry for each resource, with these keys, or with all if there are none.
func (c *Client) describeConfigs(ctx context.Context, resources []Resource, keys []string) map[Resource]describedConfig {
	all := make(map[Resource]describedConfig, len(resources))
	for _, batch := range byRequest(resources, func(Resource) int { return 1 }) {
		request := kmsg.NewPtrDescribeConfigsRequest()
		_, request.IncludeSynonyms = batch[0].broker() // see settingsOf
		for _, r := range batch {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: r.kind, ResourceName: r.name, ConfigNames: keys})
		}
		response, err := request.RequestWith(ctx, c.requestor(ctx, batch[0]))
		for _, r := range batch {
			all[r] = describedConfig{err: cmp.Or(err, ErrNoAnswer)}
		}
		if err != nil {
			continue
		}
		for _, row := range response.Resources {
			r := Resource{row.ResourceType, row.ResourceName}
			if _, asked := all[r]; asked {
				settings, err := settingsOf(r, row)
				all[r] = describedConfig{settings, err}
			}
		}
	}
	return all
}

// describeWith returns all settings, and these keys if a resource has them. kaas describes the keys
// that came after Kafka 3.7 only if they are set or named.
func (c *Client) describeWith(ctx context.Context, resources []Resource, keys []string) map[Resource]describedConfig {
	all := c.describeConfigs(ctx, resources, nil)
	incomplete, missing := map[Resource]bool{}, map[string]bool{}
	for r, d := range all {
		for _, key := range keys {
			if d.err == nil && !slices.ContainsFunc(d.settings, func(s Setting) bool { return s.Key == key }) {
				incomplete[r], missing[key] = true, true
			}
		}
	}
	for r, named := range c.describeConfigs(ctx, slices.Collect(maps.Keys(incomplete)), slices.Sorted(maps.Keys(missing))) {
		settings := slices.Concat(all[r].settings, named.settings)
		slices.SortFunc(settings, func(a, b Setting) int { return cmp.Compare(a.Key, b.Key) })
		all[r] = describedConfig{slices.CompactFunc(settings, func(a, b Setting) bool { return a.Key == b.Key }), named.err}
	}
	return all
}

// AlterConfigs sends edits without checks or warnings, and returns the answer for each resource. With
// validateOnly the brokers change nothing.
func (c *Client) AlterConfigs(ctx context.Context, edits map[Resource]ConfigEdit, validateOnly bool) map[Resource]error {
	answers := make(map[Resource]error, len(edits))
	resources := slices.SortedFunc(maps.Keys(edits), func(a, b Resource) int { return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.name, b.name)) })
	for _, batch := range byRequest(resources, func(r Resource) int { return len(edits[r].Set) + len(edits[r].Unset) }) {
		request := kmsg.NewPtrIncrementalAlterConfigsRequest()
		request.ValidateOnly = validateOnly
		for _, r := range batch {
			request.Resources = append(request.Resources, edits[r].row(r))
		}
		response, err := request.RequestWith(ctx, c.requestor(ctx, batch[0]))
		for _, r := range batch {
			answers[r] = cmp.Or(err, ErrNoAnswer)
		}
		if err != nil {
			continue
		}
		for _, row := range response.Resources {
			answers[Resource{row.ResourceType, row.ResourceName}] = errorOf(row.ErrorCode, row.ErrorMessage)
		}
	}
	return answers
}

func (e ConfigEdit) row(r Resource) kmsg.IncrementalAlterConfigsRequestResource {
	row := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: r.kind, ResourceName: r.name}
	for key, value := range e.Set {
		row.Configs = append(row.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpSet, Value: &value})
	}
	for _, key := range unique(e.Unset) {
		row.Configs = append(row.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpDelete})
	}
	return row
}
