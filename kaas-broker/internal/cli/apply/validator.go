package apply

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// validator tells each validating request what the earlier ones will have changed. Otherwise they
// could each fit a limit that they exceed together. Apache Kafka ignores that.
type validator struct {
	kmsg.Requestor

	planned   adminapi.Planned
	nameBytes int
}

// maxNameBytes keeps the plan within the 2 MiB of a tagged field.
const maxNameBytes = 1 << 20

// effect says which part of a Change a request makes.
type effect struct{ partitions, config bool }

func (v *validator) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	switch r := request.(type) {
	case *kmsg.CreateTopicsRequest:
		adminapi.Put(&r.UnknownTags, v.planned)
	case *kmsg.CreatePartitionsRequest:
		adminapi.Put(&r.UnknownTags, v.planned)
	case *kmsg.IncrementalAlterConfigsRequest:
		adminapi.Put(&r.UnknownTags, v.planned)
	}
	return v.Requestor.Request(ctx, request)
}

// count adds the changes that a request has found valid.
func (v *validator) count(changes []*Change, e effect) {
	for _, c := range changes {
		if len(c.Errors) > 0 {
			continue
		}
		if e.partitions {
			v.addPartitions(c.Topic, c.Partitions.To-c.Partitions.From)
		}
		if e.config {
			for _, s := range c.Config {
				v.planned.ConfigBytes += settingBytes(s.Key, s.To) - settingBytes(s.Key, s.From)
			}
		}
	}
}

func (v *validator) addPartitions(topic string, count int32) {
	v.nameBytes += len(topic) + len(`"":10000,`)
	if v.nameBytes > maxNameBytes {
		topic = ""
	}
	v.planned.Partitions[topic] += count
}

func settingBytes(key string, value *string) int64 {
	if value == nil {
		return 0
	}
	return int64(len(key) + len(*value))
}
