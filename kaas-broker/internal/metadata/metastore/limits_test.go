package metastore_test

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func TestTopicLimits(t *testing.T) {
	var limited atomic.Bool
	p := startPooled(t, func(o *metastore.Options) {
		o.TopicLimit = func(topic string) declare.TopicLimit {
			if !limited.Load() || !strings.HasPrefix(topic, "shop.") {
				return declare.TopicLimit{}
			}
			return declare.TopicLimit{Prefix: "shop.", MaxPartitions: 5}
		}
	})
	ctx, premium := t.Context(), map[string]string{"kaas.volumes": "premium"}
	create := func(name string, partitions int32, config map[string]string) error {
		_, err := p.create(name, partitions, config)
		return err
	}
	must.Succeed(t, errors.Join(create("shop.old", 1, premium), create("shop.plain", 1, nil), create("shop.deleted", 3, nil)))
	deleted := p.topic(t, "shop.deleted").ID
	must.Succeed(t, p.Keep(ctx, deleted, time.Hour))
	limited.Store(true)
	// What a topic had before stays possible, and other topics do not count.
	must.Succeed(t, errors.Join(p.grow("shop.old", 2), p.set("shop.old", "kaas.volumes", "premium,bulk"), create("other", 9, premium)))

	clone := func(source string, volumes ...string) error {
		row, _ := p.assignments.Current().Named(source)
		return p.CheckClone(ctx, metastore.NewClone{Name: "shop.clone", Source: row, Volumes: volumes})
	}
	_, restored := p.Restore(ctx, deleted)
	_, declared := p.Declare(ctx, "shop.plain", &assignment.Declaration{Name: "n", UID: "u", Partitions: 2, Config: premium}, 1)
	for name, err := range map[string]error{
		"create": create("shop.new", 3, nil), "grow": p.grow("shop.plain", 4), "restore": restored,
		"restore by a client": p.RestoreTopic(ctx, "shop.deleted", deleted, false).Err,
		"clone":               clone("shop.plain", "default", "default", "default"),
		"two in a request":    p.CreateTopics(ctx, []metastore.NewTopic{{Name: "shop.a", Partitions: 2}, {Name: "shop.b", Partitions: 1}}, true)[1].Err,
	} {
		if !errors.Is(err, metastore.ErrPartitionLimit) {
			t.Errorf("%s: %v, want the partition limit", name, err)
		}
	}
	for name, err := range map[string]error{
		"create": create("shop.new", 1, premium), "alter": p.set("shop.plain", "kaas.volumes", "premium"),
		"declare with growth": declared, "clone": clone("other", "premium"), "clone of a moved topic": clone("shop.plain", "premium"),
	} {
		if !errors.Is(err, metastore.ErrInvalidVolumeBinding) {
			t.Errorf("%s: %v, want a refusal of the reserved volume", name, err)
		}
	}
	if locations := p.locations(t, p.topic(t, "shop.plain")); locations["premium"] > 0 {
		t.Errorf("the partitions are on %v", locations)
	}
}
