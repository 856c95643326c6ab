package endurance

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// Faults and an overloaded machine may delay a step, but it has to succeed in the end.
	stepTimeout, attemptTimeout, stepBackoff = 6 * time.Minute, time.Minute, 2 * time.Second

	partitions = 2
)

// job is one run of a workload. After a step has failed, it skips the others.
type job struct {
	*site
	name    string // of all that it creates; no other job has it
	round   int
	address string // of the cluster
	err     error
}

func (s *site) runJob(kind string, round int, run func(*job)) {
	j := &job{site: s, name: fmt.Sprintf("%s-%d", kind, s.jobs.Add(1)), round: round, address: s.bootstrap}
	if run(j); j.err != nil {
		s.t.Errorf("%s: %v", j.name, j.err)
	}
}

// step repeats an attempt until it succeeds.
func (j *job) step(what string, attempt func(context.Context) error) {
	for began, failures := time.Now(), 1; j.err == nil; failures++ {
		ctx, cancel := context.WithTimeout(j.t.Context(), attemptTimeout)
		err := attempt(ctx)
		cancel()
		switch {
		case err == nil:
			return
		case time.Since(began) > stepTimeout || j.t.Failed():
			j.err = fmt.Errorf("%s: %w", what, err)
		case failures%10 == 0 || errors.Is(err, context.DeadlineExceeded):
			j.t.Logf("%s: %s: retrying after: %v", j.name, what, err)
		}
		time.Sleep(stepBackoff)
	}
}

// withClient is a step with a new client for each attempt.
func (j *job) withClient(what string, attempt func(context.Context, *kgo.Client) error, options ...kgo.Opt) {
	j.step(what, func(ctx context.Context) error {
		client, err := kgo.NewClient(append([]kgo.Opt{
			kgo.SeedBrokers(j.address), kgo.ClientID(j.name), kgo.WithContext(ctx), kgo.MetadataMinAge(time.Second),
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.FetchMaxWait(time.Second),
		}, options...)...)
		if err != nil {
			return err
		}
		defer client.Close()
		defer context.AfterFunc(ctx, client.Close)() // records in flight ignore their context
		return attempt(ctx, client)
	})
}

// admin is a step whose error done shows that an earlier attempt has succeeded.
func (j *job) admin(what string, done error, attempt func(context.Context, *kadm.Client) error) {
	j.withClient(what, func(ctx context.Context, client *kgo.Client) error {
		if err := attempt(ctx, kadm.NewClient(client)); !errors.Is(err, done) {
			return err
		}
		return nil
	})
}

func (j *job) kaas(arguments ...string) { j.kaasUnless("", arguments...) }

// kaasUnless runs a command. An error that matches done shows that an earlier attempt has
// succeeded.
func (j *job) kaasUnless(done string, arguments ...string) {
	j.step("kaas "+strings.Join(arguments, " "), func(ctx context.Context) error { return j.tryKaas(ctx, done, arguments...) })
}

func (j *job) tryKaas(ctx context.Context, done string, arguments ...string) error {
	output, err := exec.CommandContext(ctx, j.binary, append(arguments, "-b", j.address)...).CombinedOutput()
	if err != nil && (done == "" || !regexp.MustCompile(done).Match(output)) {
		return fmt.Errorf("%w: %s", err, output)
	}
	return nil
}

// createTopic takes settings as KEY=VALUE.
func (j *job) createTopic(topic string, settings ...string) {
	config := map[string]*string{}
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		config[key] = &value
	}
	j.admin("create "+topic, kerr.TopicAlreadyExists, func(ctx context.Context, admin *kadm.Client) error {
		_, err := admin.CreateTopic(ctx, partitions, -1, config, topic)
		return err
	})
}

func (j *job) deleteTopic(topic string) {
	j.admin("delete "+topic, kerr.UnknownTopicOrPartition, func(ctx context.Context, admin *kadm.Client) error {
		_, err := admin.DeleteTopic(ctx, topic)
		return err
	})
}

// fill writes several batches to each partition, with the same keys in each call.
func (j *job) fill(topic string) (acknowledged []*kgo.Record) {
	j.withClient("fill "+topic, func(ctx context.Context, client *kgo.Client) error {
		acknowledged = nil
		for i := range 4 * partitions {
			r := &kgo.Record{Topic: topic, Partition: int32(i % partitions), Key: fmt.Append(nil, i), Value: fmt.Appendf(nil, "%s %1000d", j.name, i)}
			if err := client.ProduceSync(ctx, r).FirstErr(); err != nil {
				return err
			}
			acknowledged = append(acknowledged, r)
		}
		return nil
	})
	return acknowledged
}

// verify reads a topic until it has seen each record at its offset.
func (j *job) verify(topic string, records []*kgo.Record) (logs [][]*kgo.Record) {
	j.withClient("read "+topic, func(ctx context.Context, client *kgo.Client) error {
		logs = make([][]*kgo.Record, partitions)
		for missing := len(records); missing > 0; {
			fetches := client.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				return fmt.Errorf("%d records are missing: %w", missing, err)
			}
			fetches.EachRecord(func(got *kgo.Record) {
				logs[got.Partition] = append(logs[got.Partition], got)
				for _, want := range records {
					if got.Partition == want.Partition && got.Offset == want.Offset && bytes.Equal(got.Value, want.Value) {
						missing--
					}
				}
			})
		}
		return nil
	}, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	return logs
}
