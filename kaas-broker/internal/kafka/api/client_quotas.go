package api

import (
	"math"
	"net/netip"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// The types of entities that quotas are for, as requests name them.
const (
	entityUser     = "user"
	entityClientID = "client-id"
	entityIP       = "ip"
)

// quotaKeys are the limits that can be set, with what Kafka asks of their values.
var quotaKeys = map[string]struct {
	ofAddress bool // for addresses, and for nothing else
	whole     bool // no fractions
}{
	auth.ProduceByteRate:        {whole: true},
	auth.FetchByteRate:          {whole: true},
	auth.RequestPercentage:      {},
	auth.ControllerMutationRate: {},
	auth.ConnectionCreationRate: {ofAddress: true, whole: true},
}

// entityParts are the types and names of an entity, in a fixed order. The name of a default is nil.
func entityParts(e auth.Entity) (parts []entityPart) {
	for _, part := range []struct{ kind, name string }{{entityUser, e.User}, {entityClientID, e.ClientID}, {entityIP, e.IP}} {
		switch part.name {
		case "":
		case auth.Default:
			parts = append(parts, entityPart{kind: part.kind})
		default:
			parts = append(parts, entityPart{part.kind, &part.name})
		}
	}
	return parts
}

type entityPart struct {
	kind string
	name *string
}

// entityOf puts an entity together, or says why there is none of these parts.
func entityOf(parts []entityPart) (auth.Entity, error) {
	var e auth.Entity
	for _, part := range parts {
		into, known := map[string]*string{entityUser: &e.User, entityClientID: &e.ClientID, entityIP: &e.IP}[part.kind]
		switch {
		case !known:
			return e, refuse(kerr.InvalidRequest, "Unhandled client quota entity type: %s", part.kind)
		case *into != "":
			return e, refuse(kerr.InvalidRequest, "the entity names its %s twice", part.kind)
		case part.name == nil:
			*into = auth.Default
		case *part.name == "":
			return e, refuse(kerr.InvalidRequest, "Empty %s not supported", part.kind)
		case *part.name == auth.Default:
			return e, refuse(kerr.InvalidRequest, "%s is no name: the default %s has none", auth.Default, part.kind)
		default:
			*into = *part.name
		}
	}
	switch {
	case e == auth.Entity{}:
		return e, refuse(kerr.InvalidRequest, "Invalid empty client quota entity")
	case e.IP != "" && (e.User != "" || e.ClientID != ""):
		return e, refuse(kerr.InvalidRequest, "a quota for an address cannot be for a user or a client id, too")
	case e.IP != "" && e.IP != auth.Default:
		if _, err := netip.ParseAddr(e.IP); err != nil {
			return e, refuse(kerr.InvalidRequest, "%s is not a valid IP address", e.IP)
		}
	}
	return e, nil
}

// checkLimit judges one limit of an entity.
func checkLimit(e auth.Entity, key string, value float64) error {
	rules, known := quotaKeys[key]
	switch {
	case !known || rules.ofAddress != (e.IP != ""):
		return refuse(kerr.InvalidRequest, "Invalid configuration key %s", key)
	case !(value > 0) || math.IsInf(value, 1): // what is not a number is not above zero either
		return refuse(kerr.InvalidRequest, "Quota %s must be greater than 0", key)
	case rules.whole && (math.Round(value) == 0 || math.Abs(math.Round(value)-value) > 1e-6):
		return refuse(kerr.InvalidRequest, "Configuration %s must be a whole number", key)
	}
	return nil
}
