package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
)

// Topics lists and restores topics on the active controller. See metastore.Store for the errors.
type Topics interface {
	RestoreTopic(ctx context.Context, name string, id uuid.UUID, validateOnly bool) metastore.Outcome
	// Made finds what an earlier attempt of the same request has restored, see metastore.WithRequest.
	Made(ctx context.Context, name string) (*catalog.Topic, bool)
	// SoftDeleted and Placements never block. known is false unless this broker is the active controller.
	SoftDeleted() (topics []adminapi.DeletedTopic, known bool)
	Placements() (all []adminapi.Placement, known bool)
}

// leaderWait bounds the wait for the leaders of a restored topic, because a damaged partition gets none.
const leaderWait = 5 * time.Second

func (c *call) listPlacements(context.Context, adminapi.None) ([]adminapi.Placement, error) {
	if !c.mayCluster(auth.Describe) {
		return nil, kerr.ClusterAuthorizationFailed
	}
	all, known := c.Topics.Placements()
	if !known {
		return nil, kerr.NotController
	}
	return all, nil
}

func (c *call) listDeletedTopics(context.Context, adminapi.None) ([]adminapi.DeletedTopic, error) {
	topics, known := c.Topics.SoftDeleted()
	if !known {
		return nil, kerr.NotController
	}
	return slices.DeleteFunc(topics, func(t adminapi.DeletedTopic) bool { return !c.seesTopic(t.Name) }), nil
}

func (c *call) restoreTopic(ctx context.Context, r adminapi.RestoreRequest) (restored adminapi.RestoredTopic, err error) {
	if err := c.authorizeRestore(r.Topic); err != nil {
		return restored, err
	}
	ctx, cancel := context.WithDeadline(ctx, c.deadline)
	defer cancel()
	if r.Request != "" {
		ctx = metastore.WithRequest(ctx, r.Request)
	}
	topic, made := c.Topics.Made(ctx, r.Topic)
	if !made {
		if topic, err = c.restore(ctx, r); err != nil {
			return restored, err
		}
	}
	if !r.DryRun {
		c.Kafka.AwaitServed(ctx, topic, time.Now().Add(leaderWait))
	}
	if c.hasACL(auth.DescribeConfigs, auth.Topic, r.Topic) {
		restored.Partitions = topic.Partitions
	}
	return restored, nil
}

// authorizeRestore wants more than Create on the name: the records may be those of an earlier owner of
// that name.
func (c *call) authorizeRestore(topic string) error {
	switch {
	case !c.mayCreate(topic):
		return adminapi.Refuse(kerr.TopicAuthorizationFailed, "Authorization failed.")
	case !c.mayCluster(auth.Alter):
		return adminapi.Refuse(kerr.TopicAuthorizationFailed, "restoring a topic needs Alter on the cluster")
	}
	return nil
}

func (c *call) restore(ctx context.Context, r adminapi.RestoreRequest) (*catalog.Topic, error) {
	if r.ID == uuid.Nil {
		return nil, adminapi.Refuse(kerr.InvalidRequest, "the request lacks the id of the soft-deleted topic")
	}
	if ctx.Err() != nil {
		return nil, adminapi.Refuse(kerr.RequestTimedOut, "the request's timeout has passed before its turn; nothing was changed")
	}
	outcome := c.Topics.RestoreTopic(ctx, r.Topic, r.ID, r.DryRun)
	if errors.Is(outcome.Err, metastore.ErrUnknownTopic) {
		return nil, adminapi.Refuse(kerr.UnknownTopicOrPartition, "no soft-deleted topic has this name and the id %s", r.ID)
	}
	return outcome.Topic, outcome.Err
}

// restoreRecord is that of a creation, so a search for a topic's origin finds it.
func restoreRecord(r adminapi.RestoreRequest, restored adminapi.RestoredTopic, err error) record {
	if r.DryRun {
		return record{}
	}
	details := "kaas.restore.topic.id"
	if err == nil {
		details += "=" + r.ID.String()
	}
	if restored.Partitions > 0 {
		details = fmt.Sprintf("partitions=%d; %s", restored.Partitions, details)
	}
	return record{"CreateTopics", audit.Topic(r.Topic), details}
}
