package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/binding"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// ErrInvalidVolumeBinding is an ErrRefused: a topic names a volume that is not there, or no volume
// that it names or selects takes partitions.
var ErrInvalidVolumeBinding = metastore.ErrInvalidVolumeBinding

// Volumes are the places for topics, the default one first. Nothing of it may be changed.
func (t *Term) Volumes() []config.Volume { return t.broker.stores.Volumes.Members() }

// OutsideBinding counts the partitions of a topic that lie on a volume which its configuration does
// not allow.
func (t *Term) OutsideBinding(topic *assignment.Topic) int {
	return binding.Outside(topic, t.Volumes())
}

// MoveTopic has all partitions of a topic moved to a volume. It returns as soon as that is decided.
// Their leaders move them one after the other, and clients are served meanwhile; Assignment tells
// how far they are. It can be repeated, and a later call for another volume takes its place.
//
// The error is ErrNoTopic when the topic is gone, and ErrRefused when the volume is not there or
// takes no partitions.
func (t *Term) MoveTopic(ctx context.Context, topic *assignment.Topic, volume string) error {
	var targets []metastore.Target
	for i := range topic.Partitions {
		if p := &topic.Partitions[i]; cmp.Or(p.Target, p.Home().Volume) != volume {
			targets = append(targets, metastore.Target{Topic: topic.Name, Partition: int32(i), Volume: volume})
		}
	}
	err := cmp.Or(t.store.SetTargets(ctx, targets)...)
	if errors.Is(err, volumes.ErrUnknown) || errors.Is(err, metastore.ErrCordoned) {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return outside(err)
}
