package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func isRestore(wanted *kmsg.CreateTopicsRequestTopic) bool {
	return len(wanted.Configs) == 1 && wanted.Configs[0].Name == adminapi.RestoreTopicKey
}

// planRestore returns the id of the topic to restore. Create on the name is not enough: the records
// may be those of an earlier owner of that name.
func (h *Handlers) planRestore(conn *protocol.Conn, wanted *kmsg.CreateTopicsRequestTopic) (uuid.UUID, error) {
	if !h.mayCluster(conn, auth.Alter) {
		return uuid.Nil, refuse(kerr.TopicAuthorizationFailed, "restoring a topic needs Alter on the cluster")
	}
	if wanted.NumPartitions != -1 || wanted.ReplicationFactor != -1 || len(wanted.ReplicaAssignment) > 0 {
		return uuid.Nil, refuse(kerr.InvalidRequest, "a restored topic keeps its partitions and replicas: both numbers have to be -1")
	}
	id, err := uuid.Parse(*cmp.Or(wanted.Configs[0].Value, new("")))
	if err != nil || id == uuid.Nil {
		return uuid.Nil, refuse(kerr.InvalidConfig, "%s has to be the id of a soft-deleted topic, as a UUID", adminapi.RestoreTopicKey)
	}
	return id, nil
}

// restoreTopics leaves each restore with a topic or an error.
func (h *Handlers) restoreTopics(ctx context.Context, client requestDeadline, creations []*creation, validateOnly bool) {
	for _, c := range creations {
		if c.err != nil || c.restore == uuid.Nil {
			continue
		}
		err := client.change(ctx, func(ctx context.Context) {
			outcome := h.Topics.RestoreTopic(ctx, c.wanted.Topic, c.restore, validateOnly)
			c.topic, c.err = outcome.Topic, timely(ctx, outcome.Err)
		})
		c.err = cmp.Or(err, c.err)
		if errors.Is(c.err, metastore.ErrUnknownTopic) {
			c.err = refuse(kerr.UnknownTopicOrPartition, "no soft-deleted topic has this name and the id %s", c.restore)
		}
	}
}

func (h *Handlers) softDeletedEntry(conn *protocol.Conn) ([]configdef.Entry, error) {
	entry := configdef.Entry{Name: adminapi.DeletedTopicsKey, Type: configdef.TypeString, ReadOnly: true, Source: configdef.SourceDefault}
	if topics, known := h.Topics.SoftDeleted(); known {
		list, err := json.Marshal(slices.DeleteFunc(topics, func(t adminapi.DeletedTopic) bool { return !h.seesTopic(conn, t.Name) }))
		if err != nil {
			return nil, err
		}
		entry.Value = new(string(list))
	}
	return []configdef.Entry{entry}, nil
}
