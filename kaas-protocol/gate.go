package protocol

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// Keys that the gate itself knows.
const (
	keyProduce          = 0
	keySaslHandshake    = 17
	keyAPIVersions      = 18
	keySaslAuthenticate = 36
)

var (
	errNotAuthenticated = errors.New("request before authentication")
	errNoHandler        = errors.New("request without a handler")
)

// gate decides, for each frame, which row of the API table runs, or that the connection has to be
// closed.
type gate struct {
	rows            map[int16]*row
	features        []Feature
	currentFeatures func() (features []Feature, epoch int64) // replaces features; may be nil
	zeroIsDisabled  bool                                     // see Config.APIVersionsV4
	identity        *Identity                                // nil: ApiVersions v5 is not offered
	meters          *meters
	// refusedVersion answers ApiVersions at a version that is not served.
	refusedVersion *row
}

// row is an API with what the registry says about its key.
type row struct {
	API
	spec    codec.ApiSpec // with every version that can be decoded
	highest func() int16  // the highest version that is offered now
	meter   *apiMeter
	// lastLarge is the size of the latest response whose buffer exceeded keptEnvelope.
	lastLarge *atomic.Int64
}

// newGate builds the table. Rows must have been checked by Config.validate.
func newGate(c Config, m *meters) *gate {
	g := &gate{
		rows: make(map[int16]*row, len(c.APIs)+3), meters: m,
		features: c.Features, currentFeatures: c.CurrentFeatures, zeroIsDisabled: c.APIVersionsV4 || c.Identity != nil,
	}
	versions := API{Key: keyAPIVersions, Start: g.startAPIVersions}
	if c.Identity != nil {
		g.identity, versions.MaxVersion = new(*c.Identity), func() int16 { return 5 }
	} else if c.APIVersionsV4 {
		versions.MaxVersion = func() int16 { return 4 }
	}
	g.add(versions, m)
	g.add(API{Key: keySaslHandshake, Start: startSASLHandshake}, m)
	g.add(API{Key: keySaslAuthenticate, Start: startSASLAuthenticate}, m)
	for _, api := range c.APIs {
		g.add(api, m)
	}
	answer := *g.rows[keyAPIVersions]
	answer.Start = g.startRefusedVersion
	g.refusedVersion = &answer
	return g
}

func (g *gate) add(api API, m *meters) {
	spec, _ := codec.Latest().Lookup(api.Key)
	g.rows[api.Key] = &row{API: api, spec: spec, highest: offeredVersions(api, spec), meter: m.forAPI(spec), lastLarge: new(atomic.Int64)}
}

// find reads the header of a frame and chooses its row. Every error closes the connection, as Kafka
// does for keys it does not have and versions it does not serve.
func (g *gate) find(frame []byte) (*row, codec.RequestHeader, []byte, error) {
	header, body, err := codec.Latest().ParseRequestHeader(frame)
	if err != nil {
		return nil, header, nil, err
	}
	found := g.rows[header.Key]
	switch {
	case found == nil:
		return nil, header, nil, fmt.Errorf("key %d version %d: %w", header.Key, header.Version, errNoHandler)
	case found.offered().Supports(header.Version):
		return found, header, body, nil
	case header.Key == keyAPIVersions:
		return g.refusedVersion, header, nil, nil
	default:
		return nil, header, nil, fmt.Errorf("%s version %d: %w", found.spec.Name, header.Version, codec.ErrUnsupportedVersion)
	}
}

// check measures the body for a row. ApiVersions at a version that is not served has no body to read.
func (g *gate) check(chosen *row, header codec.RequestHeader, body []byte) (codec.CheckedRequest, error) {
	if chosen == g.refusedVersion {
		return codec.CheckedRequest{}, nil
	}
	return codec.Latest().CheckRequest(header, body)
}

// decode reads what check has returned for the row.
func (g *gate) decode(chosen *row, checked codec.CheckedRequest) (kmsg.Request, error) {
	if chosen == g.refusedVersion {
		return nil, nil
	}
	return checked.Decode()
}

// allowedBeforeAuth reports whether clients may send this request before authentication.
func (r *row) allowedBeforeAuth() bool { return r.Key == keyAPIVersions || r.isSASL() }

// isSASL reports whether the request changes who the client is, and with that what it may send
// next.
func (a API) isSASL() bool { return a.Key == keySaslHandshake || a.Key == keySaslAuthenticate }
