package control

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/brokerconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	offsetsTopicKey = "kaas.offsets.topic.enable"
	// offsetsTopicRequest begins the request id of a topic that keepOffsetsTopic has created. A client
	// may have created one of the same name, which is not deleted.
	offsetsTopicRequest = offsetsTopicKey + " "
	// restartTime is how long a new controller expects a broker that is down to come back.
	restartTime = 10 * time.Minute
)

// keepOffsetsTopic creates __consumer_offsets whenever it is missing, until ctx ends. If the topic is
// switched off it deletes it, because tools would take its last offsets for current ones.
func (t *Term) keepOffsetsTopic(ctx context.Context) {
	changed := make(chan struct{}, 1)
	defer t.Watch(changed)()
	backoff, began := retry.Backoff{Initial: time.Second, Max: time.Minute}, time.Now()
	for ctx.Err() == nil {
		if err := t.createOrDeleteOffsetsTopic(ctx, began); err != nil && ctx.Err() == nil {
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

func (t *Term) createOrDeleteOffsetsTopic(ctx context.Context, began time.Time) error {
	switch row, exists := t.Assignment().Named(catalog.OffsetsTopic); {
	case t.Config.Groups.OffsetsTopic && !exists:
		// Each offset is written again every hour, so retention removes only what is stale.
		return t.store.CreateTopics(metastore.WithRequest(ctx, offsetsTopicRequest+uuid.NewString()), []metastore.NewTopic{{
			Name: catalog.OffsetsTopic, Partitions: 4,
			Config: map[string]string{"cleanup.policy": "compact,delete", "segment.ms": "3600000", "retention.ms": "10800000", "retention.bytes": "-1"},
		}}, false)[0].Err
	case !t.Config.Groups.OffsetsTopic && exists && row.State == assignment.Live && strings.HasPrefix(row.Request, offsetsTopicRequest):
		if err := t.confirmSwitchedOff(ctx, began); err != nil {
			return err
		}
		return t.store.DeletePermanently(ctx, row.ID)
	}
	return nil
}

// confirmSwitchedOff fails if another broker may have the topic switched on, as in a rolling change.
// As the next active controller, that broker would create the topic again.
func (t *Term) confirmSwitchedOff(ctx context.Context, began time.Time) error {
	client, brokers := t.brokers.PeerClient(), t.Assignment().Brokers
	if len(brokers) <= 1 {
		return nil
	}
	if client == nil {
		return errors.New("this broker cannot ask the others yet")
	}
	for _, b := range brokers {
		if b.State == assignment.Fenced && b.ID != t.Config.BrokerID && time.Since(began) < restartTime {
			return fmt.Errorf("broker %d is down, and may come back with the topic switched on", b.ID)
		}
	}
	for _, a := range brokerconfig.SharedMethod.CallAll(ctx, client, t.Config.BrokerID, brokers, peercall.None{}) {
		if a.Err != nil {
			return fmt.Errorf("broker %d %w", a.Broker.ID, a.Err)
		}
		if a.Value[offsetsTopicKey].Effective == "true" {
			return fmt.Errorf("broker %d still has the topic switched on", a.Broker.ID)
		}
	}
	return nil
}
