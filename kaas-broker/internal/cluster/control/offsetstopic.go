package control

import (
	"context"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// offsetsTopicRequest begins the request id of a topic that keepOffsetsTopic has created. A client
// may have created one of the same name, which is not deleted.
const offsetsTopicRequest = "kaas.offsets.topic.enable "

// keepOffsetsTopic creates __consumer_offsets whenever it is missing, until ctx ends. If the topic is
// switched off it deletes it, because tools would take its last offsets for current ones.
func (t *Term) keepOffsetsTopic(ctx context.Context) {
	changed := make(chan struct{}, 1)
	defer t.Watch(changed)()
	backoff := retry.Backoff{Initial: time.Second, Max: time.Minute}
	for ctx.Err() == nil {
		if err := t.settleOffsetsTopic(ctx); err != nil && ctx.Err() == nil {
			t.Logger.Warn().Err(err).Str("topic", catalog.OffsetsTopic).Msg("the topic could not be made to follow kaas.offsets.topic.enable; retrying")
			_ = retry.Sleep(ctx, backoff.Next()) // the loop checks ctx
			continue
		}
		backoff.Reset()
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

func (t *Term) settleOffsetsTopic(ctx context.Context) error {
	switch row, exists := t.Assignment().Named(catalog.OffsetsTopic); {
	case t.Config.Groups.OffsetsTopic && !exists:
		// Each offset is written again every hour, so retention removes only what is stale.
		return t.store.CreateTopics(metastore.WithRequest(ctx, offsetsTopicRequest+uuid.NewString()), []metastore.NewTopic{{
			Name: catalog.OffsetsTopic, Partitions: 4,
			Config: map[string]string{"cleanup.policy": "compact,delete", "segment.ms": "3600000", "retention.ms": "10800000", "retention.bytes": "-1"},
		}}, false)[0].Err
	case !t.Config.Groups.OffsetsTopic && exists && row.State == assignment.Live && strings.HasPrefix(row.Request, offsetsTopicRequest):
		return t.store.DeletePermanently(ctx, row.ID)
	}
	return nil
}
