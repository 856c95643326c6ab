package push

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// checkStreamsGroups warns of what could keep a Kafka Streams application from starting on the
// target, which gets only its offsets.
func (p *Push) checkStreamsGroups(ctx context.Context, groups []*group, there map[string]admin.GroupSummary) error {
	groups = slices.DeleteFunc(slices.Clone(groups), func(g *group) bool { return !g.streams })
	if len(groups) == 0 {
		return nil
	}
	enabled, err := p.target.hasStreamsProtocol(ctx)
	if err != nil {
		return err
	}
	for _, g := range groups {
		switch old := there[g.name]; {
		case !enabled:
			p.warnf("the target lacks the Streams rebalance protocol: start the application %s there with group.protocol=classic", g.name)
		case old.IsStreams():
			p.warnf("streams group %s exists on the target, and Apache Kafka refuses another topology for it: "+
				"if the application has changed, delete the group there before the last push", g.name)
		}
	}
	return nil
}

// hasStreamsProtocol also reads the feature, because Kafka advertises the requests without it.
func (c *cluster) hasStreamsProtocol(ctx context.Context) (bool, error) {
	response, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, c.raw)
	if err != nil {
		return false, c.explain(err, "")
	}
	return kversion.FromApiVersionsResponse(response).HasKey(kmsg.StreamsGroupDescribe.Int16()) &&
		slices.ContainsFunc(response.FinalizedFeatures, func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
			return f.Name == "streams.version" && f.MaxVersionLevel > 0
		}), nil
}
