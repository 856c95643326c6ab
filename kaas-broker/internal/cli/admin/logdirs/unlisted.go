package logdirs

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

// unlisted is a partition that no broker lists on its volume. It is changing its leader, its volume
// is offline, or its topic is being created or soft-deleted.
type unlisted struct {
	Place

	volume  string // empty if it is unknown
	deleted bool
}

// findUnlisted compares the view with the active controller's list. Apache Kafka has none, so
// there every partition that Metadata names and no broker lists counts.
func (v *View) findUnlisted(ctx context.Context, cluster *kgo.Client, metadata *kmsg.MetadataResponse) {
	placements, err := askPlacements(ctx, cluster, metadata.ControllerID)
	if err != nil {
		v.unconfirmed = fmt.Sprintf("the active controller has not listed the partitions: %v", err)
	}
	if placements == nil {
		for _, t := range metadata.Topics {
			if t.Topic != nil {
				placements = append(placements, adminapi.Placement{Topic: *t.Topic, Volumes: make([]string, len(t.Partitions))})
			}
		}
	}
	v.compare(placements)
}

func (v *View) compare(placements []adminapi.Placement) {
	listed := map[Place][]string{}
	for i := range v.Volumes {
		for _, p := range v.Volumes[i].Partitions {
			listed[p.Place] = append(listed[p.Place], v.Volumes[i].Name, "")
		}
	}
	for _, topic := range placements {
		for i, volume := range topic.Volumes {
			if place := (Place{topic.Topic, int32(i)}); topic.Deleted || !slices.Contains(listed[place], volume) {
				v.unlisted = append(v.unlisted, unlisted{place, volume, topic.Deleted})
			}
		}
	}
}

// askPlacements returns nil for a broker that does not have the list.
func askPlacements(ctx context.Context, cluster *kgo.Client, controller int32) ([]adminapi.Placement, error) {
	if controller < 0 {
		return nil, kerr.NotController
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	all, err := route.Call(ctx, route.To(ctx, cluster, controller), adminapi.OpListPlacements, adminapi.None{})
	if errors.Is(err, adminapi.ErrNotKaas) {
		return nil, nil
	}
	return all, err
}

// unlisted says why a partition may still have to move, although no broker lists it.
func (j *Job) unlisted(view *View) string {
	for _, p := range view.unlisted {
		if !p.deleted && j.covers(p) {
			return fmt.Sprintf("no broker reports the volume of partition %s; see kaas status", p.Place)
		}
	}
	return view.unconfirmed
}

func (j *Job) covers(p unlisted) bool {
	return (j.Picks == nil || j.Picks(p.Place)) && (j.From == "" || p.volume == "" || p.volume == j.From)
}

// checkDeleted fails a drain that leaves soft-deleted topics behind. They have no leader that could
// move them, and would be lost with the volume.
func (j *Job) checkDeleted(view *View) error {
	var topics []string
	for _, p := range view.unlisted {
		if p.deleted && p.volume == j.From {
			topics = append(topics, p.Topic)
		}
	}
	if len(topics) == 0 {
		return nil
	}
	slices.Sort(topics)
	return fmt.Errorf("%s still has the deleted topics %v, which can be restored: wait until they expire, "+
		"or restore them with kaas topics restore and drain again", j.From, slices.Compact(topics))
}
