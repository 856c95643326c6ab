package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var errNotLed = errors.New("not every partition has a leader yet")

// createTopic is createTopics with one topic.
func (s *server) createTopic(ctx context.Context, name string, partitions int) error {
	return s.createTopics(ctx, []string{name}, partitions)
}

// createTopics makes topics with one request and returns when every partition has a leader that
// answers: Apache Kafka tells of leaders a moment before they are.
func (s *server) createTopics(ctx context.Context, names []string, partitions int) error {
	if err := s.try(func(w *wire) error { return w.createTopics(names, partitions) }); err != nil {
		return fmt.Errorf("create topic %s with %d partitions: %w", names[0], partitions, err)
	}
	if err := s.await(ctx, func(w *wire) error { return w.led(names, partitions) }); err != nil {
		return err
	}
	return s.await(ctx, func(w *wire) error {
		for _, name := range names {
			if _, err := w.endOffsets(name, partitions); err != nil {
				return err
			}
		}
		return nil
	})
}

// createTopics returns when every broker knows the leaders of the new topics.
func (c *cluster) createTopics(ctx context.Context, names []string, partitions int) error {
	if err := c.brokers[0].try(func(w *wire) error { return w.createTopics(names, partitions) }); err != nil {
		return fmt.Errorf("create topic %s: %w", names[0], err)
	}
	return c.whole(ctx, names)
}

func (w *wire) createTopics(names []string, partitions int) error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version = createTopicsVersion
	request.TimeoutMillis = int32(wireTimeout.Milliseconds())
	for _, name := range names {
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic = name
		topic.NumPartitions = int32(partitions)
		topic.ReplicationFactor = -1 // the brokers' default
		request.Topics = append(request.Topics, topic)
	}
	response, err := w.ask(request)
	if err != nil {
		return err
	}
	for _, topic := range response.(*kmsg.CreateTopicsResponse).Topics {
		if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
			return err
		}
	}
	return nil
}

// led is nil when all partitions of the topics have a leader.
func (w *wire) led(names []string, partitions int) error {
	metadata, err := w.metadata(names)
	if err != nil {
		return err
	}
	led := 0
	for _, topic := range metadata.Topics {
		for _, partition := range topic.Partitions {
			if partition.ErrorCode == 0 && partition.Leader >= 0 {
				led++
			}
		}
	}
	if wanted := len(names) * partitions; led != wanted {
		return fmt.Errorf("%s: %d of %d: %w", names[0], led, wanted, errNotLed)
	}
	return nil
}

// alterTopic takes topic settings as KEY=VALUE.
func alterTopic(ctx context.Context, admin *kadm.Client, topic string, settings ...string) error {
	var configs []kadm.AlterConfig
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		configs = append(configs, kadm.AlterConfig{Name: key, Value: &value})
	}
	altered, err := admin.AlterTopicConfigs(ctx, configs, topic)
	if err != nil {
		return err
	}
	return altered[0].Err
}
