package protocol

// ApiVersions, key 18, v0-v5 (KIP-511: client software from v3, KIP-584: features, KIP-1242: the
// expected cluster and node from v5).
//
// Clients may send it any number of times, also before authentication. A later version gets
// UNSUPPORTED_VERSION in a v0 response, with the range of versions to retry with. Features
// whose range begins at level 0 are listed as supported only from v4, and those at level 0 are not
// listed as finalized.
//
// A client that names another cluster id or node id than Metadata shows for this broker gets
// REBOOTSTRAP_REQUIRED. It must name both or neither.
//
// A request at a version that is not offered
// closes its connection, and the client negotiates again.
//
// Deviations:
//   - The features are metadata.version (fixed at the level of Kafka 3.7), group.version,
//     transaction.version and kaas.format.level.
//   - The old versions that Kafka 4.0 removed (KIP-896) are still served.

import (
	"context"
	"regexp"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka error codes that the gate answers itself.
const (
	unsupportedVersion  = 35
	invalidRequest      = 42
	rebootstrapRequired = 129
)

// Identity is how Metadata responses name a server.
type Identity struct {
	ClusterID string
	NodeID    int32
}

// softwareNamed is the form of a client's software name and version (KIP-511): letters, digits,
// dots and hyphens, beginning and ending with a letter or digit.
var softwareNamed = regexp.MustCompile(`^[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?$`)

// startAPIVersions answers ApiVersions with the APIs that are offered now. It may be asked
// any number of times, before authentication too.
func (g *gate) startAPIVersions(ctx context.Context, r *Request) FinishFunc {
	request := r.Message.(*kmsg.ApiVersionsRequest)
	response := kmsg.NewPtrApiVersionsResponse()
	response.Version = request.Version
	if request.Version >= 3 {
		response.ErrorCode = g.checkClient(request)
		if response.ErrorCode != 0 {
			return answer(response)
		}
		r.Conn.SetClientSoftware(request.ClientSoftwareName, request.ClientSoftwareVersion)
		g.meters.introduced(ctx, request.ClientSoftwareName, request.ClientSoftwareVersion)
	}
	g.listFeatures(response)
	r.Conn.negotiated.Store(true)
	for _, spec := range g.advertised() {
		response.ApiKeys = append(response.ApiKeys, versionRow(spec.Key, spec.MinVersion, spec.MaxVersion))
	}
	return answer(response)
}

// checkClient returns the error code for what a client says about itself and about this server.
func (g *gate) checkClient(request *kmsg.ApiVersionsRequest) int16 {
	switch {
	case !softwareNamed.MatchString(request.ClientSoftwareName) || !softwareNamed.MatchString(request.ClientSoftwareVersion):
		return invalidRequest
	case request.Version < 5:
		return 0
	case (request.ClusterID == nil) != (request.NodeID == -1):
		return invalidRequest
	case request.ClusterID != nil && *g.identity != Identity{*request.ClusterID, request.NodeID}:
		return rebootstrapRequired
	}
	return 0
}

// listFeatures adds the supported and the finalized features. Older Java clients fail on a range
// that begins at level 0, so such a feature is listed as supported only from v4.
func (g *gate) listFeatures(response *kmsg.ApiVersionsResponse) {
	features, epoch := g.features, int64(0)
	if g.currentFeatures != nil {
		features, epoch = g.currentFeatures()
	}
	for _, feature := range features {
		response.FinalizedFeaturesEpoch = epoch
		if !g.zeroIsDisabled || feature.Lowest > 0 || response.Version >= 4 {
			supported := kmsg.NewApiVersionsResponseSupportedFeature()
			supported.Name, supported.MinVersion, supported.MaxVersion = feature.Name, feature.Lowest, feature.Highest
			response.SupportedFeatures = append(response.SupportedFeatures, supported)
		}
		if !g.zeroIsDisabled || feature.Level > 0 {
			finalized := kmsg.NewApiVersionsResponseFinalizedFeature()
			finalized.Name, finalized.MinVersionLevel, finalized.MaxVersionLevel = feature.Name, feature.Level, feature.Level
			response.FinalizedFeatures = append(response.FinalizedFeatures, finalized)
		}
	}
}

// startRefusedVersion answers ApiVersions at a version that is not served: error 35 in the layout
// of version 0, which every client reads, with the range to try again with (Kafka's
// RequestContext).
func (g *gate) startRefusedVersion(context.Context, *Request) FinishFunc {
	response := kmsg.NewPtrApiVersionsResponse()
	response.ErrorCode = unsupportedVersion
	spec := g.refusedVersion.offered()
	response.ApiKeys = append(response.ApiKeys, versionRow(spec.Key, spec.MinVersion, spec.MaxVersion))
	return answer(response)
}

func versionRow(key, lowest, highest int16) kmsg.ApiVersionsResponseApiKey {
	row := kmsg.NewApiVersionsResponseApiKey()
	row.ApiKey, row.MinVersion, row.MaxVersion = key, lowest, highest
	return row
}

// answer is a request that was complete when it started.
func answer(response kmsg.Response) FinishFunc {
	return func(context.Context) (Reply, error) { return Reply{Message: response, Recycle: true}, nil }
}
