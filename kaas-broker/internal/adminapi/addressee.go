package adminapi

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// addresseeTag is a second tagged field, because requests may have the first one too.
const addresseeTag = tag + 1

// Addressee names the broker that an administrative request is for. A member of a cluster forwards
// the request to it with the client's identity, and repeats the field in the response. Apache Kafka
// and older releases ignore the field, and answer for themselves.
type Addressee struct {
	Broker int32 `json:"broker"`
	// Error is set in an otherwise empty response if that broker has not answered.
	Error string `json:"error,omitempty"`
}

// SetAddressee adds the field to a request or response that can have it.
func SetAddressee(message any, to Addressee) {
	if tags := addressableTags(message); tags != nil {
		data, _ := json.Marshal(to) // strings and numbers always encode
		tags.Set(addresseeTag, data)
	}
}

// AddresseeOf reads the field of a request or response. A malformed one counts as absent.
func AddresseeOf(message any) (to Addressee, found bool) {
	if tags := addressableTags(message); tags != nil {
		tags.Each(func(number uint32, data []byte) {
			if number == addresseeTag {
				found = json.Unmarshal(data, &to) == nil
			}
		})
	}
	return to, found
}

// Addressable reports whether an API acts on or describes one broker.
func Addressable(key kmsg.Key) bool { return addressableTags(key.Request()) != nil }

func addressableTags(message any) *kmsg.Tags {
	switch m := message.(type) {
	case *timedRequest:
		return &m.UnknownTags
	case *kmsg.DescribeConfigsRequest:
		return &m.UnknownTags
	case *kmsg.DescribeConfigsResponse:
		return &m.UnknownTags
	case *kmsg.IncrementalAlterConfigsRequest:
		return &m.UnknownTags
	case *kmsg.IncrementalAlterConfigsResponse:
		return &m.UnknownTags
	case *kmsg.DescribeLogDirsRequest:
		return &m.UnknownTags
	case *kmsg.DescribeLogDirsResponse:
		return &m.UnknownTags
	case *kmsg.AlterReplicaLogDirsRequest:
		return &m.UnknownTags
	case *kmsg.AlterReplicaLogDirsResponse:
		return &m.UnknownTags
	default:
		return nil
	}
}
