package admin

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

// topicsPerRequest keeps a response to about a megabyte.
const topicsPerRequest = 500

// TopicSettings are a topic's part of a bug report.
type TopicSettings struct {
	Name string `json:"name"`
	// Settings are those whose source is not SourceDefault.
	Settings []Setting `json:"settings"`
	Error    string    `json:"error,omitempty"`
}

// topicSettings describes the topics that the user can see. It may return both some and an error.
func (c *Client) topicSettings(ctx context.Context) ([]TopicSettings, error) {
	broker, err := route.Any(ctx, c.raw)
	if err != nil {
		return nil, err
	}
	cluster, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	all := []TopicSettings{}
	var refused error
	for topics := range slices.Chunk(cluster.Topics, topicsPerRequest) {
		request := kmsg.NewPtrDescribeConfigsRequest()
		for _, t := range topics {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: *cmp.Or(t.Topic, new("")),
			})
		}
		response, err := request.RequestWith(ctx, broker)
		if err != nil {
			return all, err
		}
		for _, described := range response.Resources {
			settings, err := settingsOf(TopicResource(described.ResourceName), described)
			settings = slices.DeleteFunc(settings, func(s Setting) bool { return s.Source == SourceDefault })
			all, refused = append(all, TopicSettings{described.ResourceName, settings, errorText(err)}), cmp.Or(refused, err)
		}
	}
	return all, refused
}
