package operations

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

// offsetsTopic takes __consumer_offsets out of the view, because the model does not know it. The
// topic must have every committed offset. It may have older keys too, which retention removes.
func (o *observer) offsetsTopic() error {
	t := o.view.Topics[catalog.OffsetsTopic]
	if !o.echoes {
		return nil
	} else if t == nil {
		return errors.New("there is no " + catalog.OffsetsTopic)
	}
	delete(o.view.Topics, catalog.OffsetsTopic)
	o.offsetsTopicID = t.ID
	echoed := map[kmsg.OffsetCommitKey]int64{}
	for _, p := range t.Partitions {
		for _, r := range p.Committed {
			var key kmsg.OffsetCommitKey
			value := kmsg.OffsetCommitValue{Offset: -1}
			if key.ReadFrom([]byte(r.Key)) == nil && (r.Value == model.Tombstone || value.ReadFrom([]byte(r.Value)) == nil) {
				echoed[key] = value.Offset
			}
		}
	}
	for name, t := range o.view.Topics {
		for i, p := range t.Partitions {
			for group, want := range p.Positions {
				got, found := echoed[kmsg.OffsetCommitKey{Version: 1, Group: group, Topic: name, Partition: int32(i)}]
				if !o.view.Groups[group].Share && (!found || got != want) {
					return fmt.Errorf("%s has the offset %d (%t) for %.40s in %s/%d, want %d", catalog.OffsetsTopic, got, found, group, name, i, want)
				}
			}
		}
	}
	return nil
}

// isOfOffsetsTopic reports whether a path or a message is about that topic.
func isOfOffsetsTopic(text string) bool { return strings.Contains(text, catalog.OffsetsTopic) }
