package throttle

import (
	"context"
	"math"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-auth/quota"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
)

// strictSince is the version from which clients of a request know THROTTLING_QUOTA_EXCEEDED
// (KIP-599). Older clients have their request executed, and are throttled afterwards.
func strictSince(key int16) int16 {
	switch key {
	case keyCreateTopics:
		return 6
	case keyDeleteTopics:
		return 5
	case keyDescribeConfigs:
		return 4
	case keyCreatePartitions:
		return 3
	case keyStreamsHeartbeat:
		return 0 // the topic is refused, because a throttled heartbeat could end the session
	default:
		return math.MaxInt16
	}
}

// mutations counts the partitions that one request makes or deletes.
type mutations struct {
	meters  *quota.Meters
	client  quota.Client
	strict  bool
	longest time.Duration // that the client has to wait
}

// within returns a context that carries the client's quota to Topics, for requests that may change
// topics.
func (m *mutations) within(ctx context.Context, key int16) context.Context {
	if key != keyMetadata && strictSince(key) == math.MaxInt16 {
		return ctx
	}
	return metastore.WithQuota(ctx, m.allow)
}

func (m *mutations) wait() time.Duration { return m.longest }

// allow charges partitions to the quota. It fails if the client has to wait first.
func (m *mutations) allow(partitions int32, validateOnly bool) error {
	amount := float64(partitions)
	if validateOnly {
		amount = 0
	}
	if !m.strict {
		m.longest = max(m.longest, m.meters.Use(quota.Mutations, m.client, amount))
		return nil
	}
	wait := m.meters.Take(quota.Mutations, m.client, amount)
	m.longest = max(m.longest, wait)
	if wait > 0 {
		return kerr.ThrottlingQuotaExceeded
	}
	return nil
}

// Topics charges each change to the client's quota before it is made. Each topic is allowed or
// refused by itself, in the order of the request.
func (t *Throttle) Topics(topics api.Topics, known *catalog.Catalog) api.Topics {
	return countedTopics{Topics: topics, known: known}
}

type countedTopics struct {
	api.Topics
	known *catalog.Catalog
}

func (c countedTopics) CreateTopics(ctx context.Context, topics []metastore.NewTopic, validateOnly bool) []metastore.Outcome {
	defer worktime.Pause(ctx)()
	size := func(n metastore.NewTopic) int32 { return n.Partitions }
	return sift(ctx, topics, size, validateOnly, refusedOutcome, func(allowed []metastore.NewTopic) []metastore.Outcome {
		return c.Topics.CreateTopics(ctx, allowed, validateOnly)
	})
}

func (c countedTopics) CreatePartitions(ctx context.Context, growths []metastore.Growth, validateOnly bool) []metastore.Outcome {
	defer worktime.Pause(ctx)()
	now := c.known.Snapshot()
	size := func(g metastore.Growth) int32 {
		if topic, exists := now.ByName(g.Topic); exists {
			return max(g.Total-topic.Partitions, 0)
		}
		return 0
	}
	return sift(ctx, growths, size, validateOnly, refusedOutcome, func(allowed []metastore.Growth) []metastore.Outcome {
		return c.Topics.CreatePartitions(ctx, allowed, validateOnly)
	})
}

func (c countedTopics) DeleteTopics(ctx context.Context, ids []uuid.UUID) []error {
	defer worktime.Pause(ctx)()
	now := c.known.Snapshot()
	size := func(id uuid.UUID) int32 {
		if topic, exists := now.ByID(id); exists {
			return topic.Partitions
		}
		return 0
	}
	return sift(ctx, ids, size, false, func(err error) error { return err }, func(allowed []uuid.UUID) []error {
		return c.Topics.DeleteTopics(ctx, allowed)
	})
}

func (c countedTopics) AlterConfigs(ctx context.Context, alterations []metastore.Alteration, validateOnly bool) []metastore.Outcome {
	defer worktime.Pause(ctx)()
	return c.Topics.AlterConfigs(ctx, alterations, validateOnly)
}

func refusedOutcome(err error) metastore.Outcome { return metastore.Outcome{Err: err} }

// sift changes the rows that the client's quota allows, as one change, and refuses the others.
func sift[Row, Result any](
	ctx context.Context, rows []Row, size func(Row) int32, validateOnly bool, refuse func(error) Result, change func(allowed []Row) []Result,
) []Result {
	results := make([]Result, len(rows))
	var allowed []Row
	var places []int
	for i, row := range rows {
		if err := metastore.TakeQuota(ctx, size(row), validateOnly); err != nil {
			results[i] = refuse(err)
			continue
		}
		allowed, places = append(allowed, row), append(places, i)
	}
	if len(allowed) == 0 {
		return results
	}
	for i, result := range change(allowed) {
		results[places[i]] = result
	}
	return results
}
