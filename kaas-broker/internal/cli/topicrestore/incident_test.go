package topicrestore_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// The consumer lags when its topics are deleted, and creates them again. The producer writes to the
// new visits. As franz-go requires, both purge a topic whose id has changed.
func TestMistakeIsUndoneWhileAnApplicationRuns(t *testing.T) {
	testtier.Nightly(t) // in real time, because a purge holds a mutex while it waits for a timer
	s := start(t, testcluster.Options{Brokers: 2, Settings: []string{"kaas.topic.soft.delete.ms=3600000"}}, nil)
	topics := []string{"orders", "visits", "carts"}
	for _, topic := range topics {
		s.do("produce -t "+topic+" read "+topic+"-unread", "groups reset-offsets billing --to 1 -t "+topic)
	}
	options := []kgo.Opt{kgo.AllowAutoTopicCreation(), kgo.MetadataMinAge(time.Second), kgo.MetadataMaxAge(5 * time.Second)}
	producer := s.client(options...)
	consumer := s.client(append(options, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics(topics...), kgo.FetchMaxWait(time.Second))...)
	consumer.PauseFetchTopics(topics...)
	send := func(topic, value string) {
		try := func() error {
			return producer.ProduceSync(s.t.Context(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr()
		}
		if try() != nil {
			producer.PurgeTopicsFromClient(topic)
			must.Succeed(s.t, try())
		}
	}
	send("orders", "orders-saved")
	s.do("snapshots create nightly", "topics delete orders visits carts")
	for _, topic := range topics {
		for s.describe(topic).Err != nil {
			time.Sleep(time.Second)
		}
	}
	consumer.ResumeFetchTopics(topics...)
	send("visits", "visits-new")
	s.expectPolled(consumer, "visits-new")

	s.expect("topics restore carts", 0, "replaces the empty topic carts")
	s.expect("topics restore orders visits=visits-old --groups"+fromNightly, 0, "replaces the empty topic orders")
	consumer.AddConsumeTopics("visits-old")
	send("orders", "orders-later")
	send("carts", "carts-later")
	s.expectPolled(consumer, "carts-later carts-unread orders-later orders-saved orders-unread visits-unread")
	s.expectValues("orders", "read orders-unread orders-saved orders-later")

	// The manual's steps for a soft-deleted topic whose namesake has records.
	listed := strings.Fields(s.run(s.t.Context(), "topics list --deleted").Stdout)
	s.do("topics clone visits visits-new --groups", "topics delete visits", "topics restore visits --id="+listed[slices.Index(listed, "visits")+1])
	s.expectPolled(consumer, "visits-unread")
	s.expectValues("visits-new", "visits-new")
}

// expectPolled polls until it has the wanted values. Others may come again after an eviction,
// except those below the group's offsets.
func (s *site) expectPolled(consumer *kgo.Client, want string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	defer cancel()
	for missing := strings.Fields(want); len(missing) > 0; time.Sleep(100 * time.Millisecond) {
		if ctx.Err() != nil {
			s.t.Fatalf("the group does not read %q", missing)
		}
		fetches := consumer.PollFetches(ctx)
		for r := range fetches.RecordsAll() {
			if string(r.Value) == "read" {
				s.t.Errorf("the group has lost its position in %s", r.Topic)
			}
			missing = slices.DeleteFunc(missing, func(value string) bool { return value == string(r.Value) })
		}
		fetches.EachError(func(topic string, _ int32, err error) {
			if errors.Is(err, kerr.UnknownTopicID) && topic != "" {
				consumer.PurgeTopicsFromClient(topic)
				consumer.AddConsumeTopics(topic)
			}
		})
	}
}
