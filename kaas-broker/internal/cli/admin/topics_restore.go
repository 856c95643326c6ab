package admin

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// ErrNoSoftDeletion means that the cluster is Apache Kafka.
var ErrNoSoftDeletion = errors.New("this cluster cannot list or restore soft-deleted topics: that is a feature of kaas")

// FormatTopicID writes an id as Kafka's tools do.
func FormatTopicID(id [16]byte) string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// ParseTopicID reads an id as Kafka's tools write it, or as a UUID.
func ParseTopicID(text string) (uuid.UUID, error) {
	if raw, err := base64.RawURLEncoding.DecodeString(text); err == nil && len(raw) == len(uuid.Nil) {
		return uuid.UUID(raw), nil
	}
	return uuid.Parse(text)
}

// DeletedTopics lists the soft-deleted topics that the client may describe.
func (c *Client) DeletedTopics(ctx context.Context) ([]adminapi.DeletedTopic, error) {
	topics, err := Call(ctx, c, adminapi.OpListDeletedTopics, adminapi.None{})
	if err != nil && !errors.Is(err, adminapi.ErrNotKaas) {
		return nil, fmt.Errorf("list soft-deleted topics: %w", err)
	}
	return topics, unlessKaas(err, ErrNoSoftDeletion)
}

// DeletedTopicNames lists the names of DeletedTopics.
func (c *Client) DeletedTopicNames(ctx context.Context) ([]string, error) {
	topics, err := c.DeletedTopics(ctx)
	names := make([]string, len(topics))
	for i, t := range topics {
		names[i] = t.Name
	}
	return unique(names), err
}

// RestoreTopic brings a soft-deleted topic back. id may be uuid.Nil if only one has the name.
func (c *Client) RestoreTopic(ctx context.Context, name string, id uuid.UUID, dryRun bool) ([]Outcome, error) {
	if id == uuid.Nil {
		deleted, err := c.DeletedTopics(ctx)
		if err != nil {
			return nil, err
		}
		if id, err = onlyDeleted(deleted, name); err != nil {
			return nil, err
		}
	}
	warnings := c.NamesakeWarnings(ctx, name)
	restored, err := Call(ctx, c, adminapi.OpRestoreTopic, adminapi.RestoreRequest{Topic: name, ID: id, DryRun: dryRun, Request: uuid.NewString()})
	o := Outcome{Name: name, Action: Restored, Warnings: slices.Concat(NewTopicWarnings(name, nil), warnings, []string{pausedWarning(name, "restored")})}
	if restored.Partitions > 0 {
		o.Changes = []Change{{Key: keyPartitions, To: text(restored.Partitions)}}
	}
	o.finish(dryRun, unlessKaas(withCode(err), ErrNoSoftDeletion))
	return []Outcome{o}, nil
}

func onlyDeleted(deleted []adminapi.DeletedTopic, name string) (id uuid.UUID, err error) {
	var names, ids []string
	for _, t := range deleted {
		if names = append(names, t.Name); t.Name == name {
			id, ids = t.ID, append(ids, FormatTopicID(t.ID))
		}
	}
	switch len(ids) {
	case 0:
		return id, fmt.Errorf("%s is not among the soft-deleted topics%s; a deletion through Kafka's API is final without kaas.topic.soft.delete.ms, "+
			"after that time, or on a full volume, but --backup latest restores a topic from a backup", name, didYouMean(name, names))
	case 1:
		return id, nil
	default:
		return id, fmt.Errorf("%d soft-deleted topics are named %s; choose one with --id: %s", len(ids), name, strings.Join(ids, ", "))
	}
}
