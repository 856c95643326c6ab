package canary

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

// sendEach calls send for each partition in each interval, until ctx ends.
func (a *Application) sendEach(ctx context.Context, send func(partition int32, value []byte)) {
	tick := time.NewTicker(a.interval)
	defer tick.Stop()
	for number := 0; ctx.Err() == nil; number++ {
		value := fmt.Append(nil, number, time.Now().UnixMilli())
		for partition := range int32(a.partitions) {
			send(partition, value)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

func (a *Application) runSarama(ctx context.Context, brokers []string) error {
	config := sarama.NewConfig()
	config.Producer.Return.Successes, config.Producer.Partitioner = true, sarama.NewManualPartitioner
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	group, err := sarama.NewConsumerGroup(brokers, a.Topic, config)
	if err != nil {
		return err
	}
	defer group.Close()
	producer, err := sarama.NewAsyncProducer(brokers, config)
	if err != nil {
		return err
	}
	var running sync.WaitGroup
	defer running.Wait()
	defer producer.AsyncClose()
	running.Go(func() {
		for m := range producer.Successes() {
			value, err := m.Value.Encode()
			a.report("acked", &kgo.Record{Topic: m.Topic, Partition: m.Partition, Offset: m.Offset, Value: value}, err)
		}
	})
	running.Go(func() {
		for err := range producer.Errors() {
			a.report("acked", nil, err)
		}
	})
	running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(Interval) {
			if err := group.Consume(ctx, a.topics, saramaHandler{a}); err != nil {
				a.fail(err)
			}
		}
	})
	a.sendEach(ctx, func(partition int32, value []byte) {
		producer.Input() <- &sarama.ProducerMessage{Topic: a.Topic, Partition: partition, Value: sarama.ByteEncoder(value)}
	})
	return ctx.Err()
}

type saramaHandler struct{ *Application }

func (h saramaHandler) Setup(sarama.ConsumerGroupSession) error {
	h.record("assigned")
	return nil
}

func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (h saramaHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		h.report("read", &kgo.Record{Topic: m.Topic, Partition: m.Partition, Offset: m.Offset, Value: m.Value}, nil)
		session.MarkMessage(m, "")
	}
	return nil
}

// runKafkaGo departs from the defaults where they would hide everything: no acknowledgments, a
// linger of a second, and a commit for each record.
func (a *Application) runKafkaGo(ctx context.Context, brokers []string) error {
	report := func(event string, m kafka.Message, err error) {
		a.report(event, &kgo.Record{Topic: a.Topic, Partition: int32(m.Partition), Offset: m.Offset, Value: m.Value}, err)
	}
	writer := &kafka.Writer{
		Addr: kafka.TCP(brokers...), Topic: a.Topic, RequiredAcks: kafka.RequireAll, BatchTimeout: 5 * time.Millisecond, Async: true,
		Transport: &kafka.Transport{}, // the default one shares its cached metadata with other writers
		Balancer:  kafka.BalancerFunc(func(m kafka.Message, _ ...int) int { return m.Partition }),
		Completion: func(messages []kafka.Message, err error) {
			for _, m := range messages {
				report("acked", m, err)
			}
		},
	}
	defer writer.Close()
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, GroupID: a.Topic, Topic: a.Topic, CommitInterval: time.Second})
	defer reader.Close()
	var consuming sync.WaitGroup
	defer consuming.Wait()
	consuming.Go(func() {
		for ctx.Err() == nil {
			if m, err := reader.ReadMessage(ctx); err != nil {
				a.fail(err)
			} else {
				report("read", m, nil)
			}
		}
	})
	a.sendEach(ctx, func(partition int32, value []byte) {
		if err := writer.WriteMessages(ctx, kafka.Message{Partition: int(partition), Value: value}); err != nil {
			a.report("acked", nil, err)
		}
	})
	return ctx.Err()
}
