package mirror

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
)

// metadataWithIDs is the first version of Metadata with topic ids, which came with Kafka 2.8.
const metadataWithIDs = 10

// requirement is the oldest version of a request that a mirror can use.
type requirement struct {
	key     kmsg.Key
	version int16
}

var requirements = []requirement{
	{kmsg.Metadata, metadataWithIDs},
	{kmsg.Fetch, 11},
	{kmsg.ListOffsets, 1},
	{kmsg.OffsetForLeaderEpoch, 2},
	{kmsg.DescribeConfigs, 0},
	{kmsg.FindCoordinator, 0},
	{kmsg.ListGroups, 0},
	{kmsg.OffsetFetch, 2},
}

// checkVersions names each request version that the source lacks.
func (r *remote) checkVersions(ctx context.Context) error {
	response, err := ask[*kmsg.ApiVersionsResponse](ctx, r, &kmsg.ApiVersionsRequest{ClientSoftwareName: "kaas", ClientSoftwareVersion: "1", NodeID: -1})
	if err != nil {
		return err
	}
	if err := source.ErrorFor(response.ErrorCode); err != nil {
		return err
	}
	var missing []string
	for _, needed := range requirements {
		i := slices.IndexFunc(response.ApiKeys, func(api kmsg.ApiVersionsResponseApiKey) bool { return api.ApiKey == needed.key.Int16() })
		if i < 0 {
			missing = append(missing, fmt.Sprintf("%s v%d (it has no version)", needed.key.Name(), needed.version))
		} else if highest := response.ApiKeys[i].MaxVersion; highest < needed.version {
			missing = append(missing, needed.above(highest))
		}
	}
	if len(missing) > 0 {
		return tooOld(missing...)
	}
	return nil
}

func (r requirement) above(highest int16) string {
	return fmt.Sprintf("%s v%d (it has up to v%d)", r.key.Name(), r.version, highest)
}

func tooOld(missing ...string) error {
	return fmt.Errorf("the source lacks %s; a mirror needs the request versions of Apache Kafka 2.8, so upgrade the source or use MirrorMaker 2",
		strings.Join(missing, ", "))
}
