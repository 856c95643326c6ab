package main

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Measurements of a consumer that has a few busy partitions, alone and among idle ones.
const (
	narrowSessionCPU metric = "fetch_session_6_broker_cpu_us"
	wideSessionCPU   metric = "fetch_session_1000_broker_cpu_us"
)

const (
	sessionTopic   = "session"
	sessionBusy    = 6
	sessionRecords = 3000
)

func runFetchSessions(ctx context.Context, l *benchRun) (err error) {
	s, err := l.freshWith(ctx, sessionTopic)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.kill(ctx)) }()
	if err := s.createTopic(ctx, sessionTopic, thousand); err != nil {
		return err
	}
	steps := []struct {
		partitions int32
		metric     metric // empty for a warm-up
	}{{sessionBusy, ""}, {thousand, ""}, {sessionBusy, narrowSessionCPU}, {thousand, wideSessionCPU}}
	for i, step := range steps {
		from := map[int32]kgo.Offset{}
		for partition := range step.partitions {
			if from[partition] = kgo.NewOffset().At(0); partition < sessionBusy {
				from[partition] = kgo.NewOffset().At(int64(i * sessionRecords / sessionBusy))
			}
		}
		cpu, err := sessionCPU(ctx, s, from, l.values[0])
		if err != nil {
			return err
		}
		if step.metric != "" {
			l.note(step.metric, cpu)
		}
	}
	return nil
}

// sessionCPU produces and fetches one record at a time, and returns the broker's µs for each.
func sessionCPU(ctx context.Context, s *server, from map[int32]kgo.Offset, value []byte) (float64, error) {
	client, err := kgo.NewClient(append(producerOptions(s.address, true, 0),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{sessionTopic: from}))...)
	if err != nil {
		return 0, err
	}
	defer client.Close()
	before, err := cpuTime(s.number)
	if err != nil {
		return 0, err
	}
	for i := range int32(sessionRecords) {
		record := &kgo.Record{Topic: sessionTopic, Partition: i % sessionBusy, Value: value}
		if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
			return 0, err
		}
		if err := client.PollFetches(ctx).Err(); err != nil {
			return 0, err
		}
	}
	after, err := cpuTime(s.number)
	return float64((after - before).Microseconds()) / sessionRecords, err
}
