package consumergroup

import (
	"encoding/binary"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// The embedded consumer protocol is what classic consumers put into JoinGroup and SyncGroup. Each
// version adds fields at the end, so later ones are read as the newest known here.
const (
	// ProtocolType is the protocol type of consumers.
	ProtocolType = "consumer"

	embeddedWithOwned      = 1
	embeddedWithGeneration = 2
	embeddedWithRack       = 3
	newestEmbedded         = 3
)

// classicSubscription is a ConsumerProtocolSubscription.
type classicSubscription struct {
	topics []string
	owned  []consumer.TopicPartitions // by name
	rack   *string
}

func parseSubscription(metadata []byte) (s classicSubscription, valid bool) {
	r := reader{rest: metadata}
	version := r.int16()
	for range r.count(2) {
		s.topics = append(s.topics, r.text())
	}
	r.userData()
	if version >= embeddedWithOwned {
		s.owned = r.partitions()
	}
	if version >= embeddedWithGeneration {
		r.int32()
	}
	if version >= embeddedWithRack {
		if length := r.int16(); length > 0 {
			s.rack = new(validText(string(r.take(int(length)))))
		}
	}
	s.topics = validNames(s.topics)
	return s, version >= 0 && !r.failed
}

// parseAssignment reads a ConsumerProtocolAssignment. A member that has not synced has no bytes.
func parseAssignment(data []byte) (assigned []consumer.TopicPartitions, userData []byte, valid bool) {
	if len(data) == 0 {
		return nil, nil, true
	}
	r := reader{rest: data}
	version := r.int16()
	assigned, userData = r.partitions(), r.userData()
	return assigned, userData, version >= 0 && !r.failed
}

// DescribeClassic describes the members of a classic group, with those assignments that are valid
// in the embedded consumer protocol.
func DescribeClassic(d group.Description) (members []consumer.MemberDescription) {
	for _, m := range d.Members {
		member := consumer.MemberDescription{
			MemberID: m.MemberID, InstanceID: m.InstanceID, ClientID: m.ClientID, ClientHost: m.ClientHost, Classic: true,
		}
		if assigned, _, valid := parseAssignment(m.Assignment); valid && d.ProtocolType == ProtocolType {
			member.Assignment = assigned
		}
		members = append(members, member)
	}
	return members
}

// encodeAssignment writes a ConsumerProtocolAssignment in the version of a member's subscription.
func encodeAssignment(subscription []byte, assigned []consumer.TopicPartitions) []byte {
	r := reader{rest: subscription}
	b := binary.BigEndian.AppendUint16(nil, uint16(min(max(r.int16(), 0), newestEmbedded)))
	b = binary.BigEndian.AppendUint32(b, uint32(len(assigned)))
	for _, t := range assigned {
		b = append(binary.BigEndian.AppendUint16(b, uint16(len(t.Topic))), t.Topic...)
		b = binary.BigEndian.AppendUint32(b, uint32(len(t.Partitions)))
		for _, index := range t.Partitions {
			b = binary.BigEndian.AppendUint32(b, uint32(index))
		}
	}
	return append(b, 0xff, 0xff, 0xff, 0xff) // no user data
}

// reader reads fields in turn. After the first that does not fit, all are zero.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) take(n int) []byte {
	if n < 0 || n > len(r.rest) {
		r.rest, r.failed = nil, true
		return nil
	}
	taken := r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *reader) int16() int16 {
	if b := r.take(2); !r.failed {
		return int16(binary.BigEndian.Uint16(b))
	}
	return 0
}

func (r *reader) int32() int32 {
	if b := r.take(4); !r.failed {
		return int32(binary.BigEndian.Uint32(b))
	}
	return 0
}

// count reads the length of an array whose elements take at least so many bytes each.
func (r *reader) count(elementBytes int) int {
	n := int(r.int32())
	if n < 0 || n > len(r.rest)/elementBytes {
		r.rest, r.failed = nil, true
		return 0
	}
	return n
}

func (r *reader) text() string { return string(r.take(int(r.int16()))) }

func (r *reader) userData() []byte { return r.take(max(int(r.int32()), 0)) }

func (r *reader) partitions() []consumer.TopicPartitions {
	topics := make([]consumer.TopicPartitions, r.count(6))
	for i := range topics {
		topics[i].Topic = r.text()
		topics[i].Partitions = make([]int32, r.count(4))
		for j := range topics[i].Partitions {
			topics[i].Partitions[j] = r.int32()
		}
	}
	return topics
}
