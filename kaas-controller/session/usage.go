package session

import (
	"fmt"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

// sentSizes are the sizes that a session has sent lately. The zero value is ready to use.
type sentSizes struct {
	sizes map[active.Key]active.PartitionSize
	since time.Time
}

// encode returns the sizes that have changed. It repeats all of them after active.SizeInterval, by
// which the controller tells an idle partition from one whose leader reports no sizes.
func (s *sentSizes) encode(all []active.PartitionSize) (changed []*controllerv1.PartitionSize) {
	if time.Since(s.since) >= active.SizeInterval {
		s.sizes = make(map[active.Key]active.PartitionSize, len(all))
		s.since = time.Now()
	}
	for _, size := range all {
		if s.sizes[size.Key] != size {
			s.sizes[size.Key] = size
			changed = append(changed, &controllerv1.PartitionSize{Topic: size.Topic[:], Partition: size.Partition, Epoch: size.Epoch, Bytes: size.Bytes, Padding: size.Padding})
		}
	}
	return changed
}

func decodeSizes(all []*controllerv1.PartitionSize) (sizes []active.PartitionSize, _ error) {
	for _, m := range all {
		topic, err := uuid.FromBytes(m.GetTopic())
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errMessage, err)
		}
		sizes = append(sizes, active.PartitionSize{Key: active.Key{Topic: topic, Partition: m.GetPartition()}, Epoch: m.GetEpoch(), Bytes: m.GetBytes(), Padding: m.GetPadding()})
	}
	return sizes, nil
}

// sentUsage adds the usage to the responses of one session.
type sentUsage struct {
	newest func() *active.Usage // may be nil
	last   *active.Usage
}

// encode is nil if there is nothing to send. A heartbeat repeats the usage, which a broker that was
// the controller may have replaced with its own.
func (s *sentUsage) encode(heartbeat bool) *controllerv1.Usage {
	if s.newest == nil {
		return nil
	}
	usage := s.newest()
	if usage == nil || (usage == s.last && !heartbeat) {
		return nil
	}
	s.last = usage
	return &controllerv1.Usage{Prefixes: mapAll(usage.Prefixes, func(p active.PrefixUsage) *controllerv1.PrefixUsage {
		return &controllerv1.PrefixUsage{Prefix: p.Prefix, Bytes: p.Bytes, Partial: p.Partial, Padding: p.Padding}
	})}
}

func decodeUsage(m *controllerv1.Usage) *active.Usage {
	return &active.Usage{Prefixes: mapAll(m.GetPrefixes(), func(p *controllerv1.PrefixUsage) active.PrefixUsage {
		return active.PrefixUsage{Prefix: p.GetPrefix(), Bytes: p.GetBytes(), Partial: p.GetPartial(), Padding: p.GetPadding()}
	})}
}
