package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
)

// errUncertain means that a change may have happened, or still happen.
var errUncertain = errors.New("the fate of the change is not known")

// topics makes, grows and deletes topics, and makes them again.
type topics struct {
	run    *run
	client *kgo.Client
	random *rand.Rand
	names  int
	// current is the topic that must be there; nil when none must.
	current *topicLedger
	id      [16]byte   // of current
	gone    [][16]byte // ids of topics that were deleted
	made    int
}

func newTopics(r *run) *topics {
	return &topics{run: r, client: r.client(administrator, kgo.RequestRetries(0)), random: rand.New(rand.NewPCG(r.seed, 100+administrator))}
}

func (t *topics) name() string { return fmt.Sprintf("changing-%d", t.names) }

// change goes on until the context ends.
func (t *topics) change(ctx context.Context) {
	for ctx.Err() == nil {
		time.Sleep(time.Duration(1+t.random.IntN(1000)) * time.Millisecond)
		var err error
		switch {
		case t.current == nil:
			err = t.create(ctx)
		case t.random.IntN(3) == 0:
			err = t.grow(ctx)
		case t.random.IntN(2) == 0:
			err = t.delete(ctx)
		default:
			t.produce(ctx)
		}
		if err != nil {
			// A request that got no answer may still be on its way, and make or delete a later
			// topic of that name.
			t.run.cluster.Notef("%s is left alone: %v", t.name(), err)
			t.names++
			t.current = nil
		}
	}
}

// settle repeats a change until it has surely happened. done are further codes that say so when an
// earlier attempt has failed, which may have happened all the same.
func (t *topics) settle(ctx context.Context, what string, done *kerr.Error, attempt func(context.Context) (int16, error)) error {
	for attempts := 0; ; attempts++ {
		asking, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		code, err := attempt(asking)
		cancel()
		switch failure := kerr.ErrorForCode(code); {
		case errors.Is(err, syscall.ECONNREFUSED) && ctx.Err() == nil: // nothing was sent
		case err != nil:
			return fmt.Errorf("%w: %w", errUncertain, err)
		case failure == nil, attempts > 0 && errors.Is(failure, done):
			t.run.cluster.Notef("%s %s", what, t.name())
			return nil
		case errors.Is(failure, kerr.RequestTimedOut):
			return fmt.Errorf("%w: %w", errUncertain, failure)
		case !kerr.IsRetriable(failure):
			t.run.t.Errorf("%s %s: %v", what, t.name(), failure)
			return failure
		case ctx.Err() != nil:
			return fmt.Errorf("%w: %w", errUncertain, failure)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func createTopic(ctx context.Context, client kmsg.Requestor, name string, partitions int32) (*kmsg.CreateTopicsResponseTopic, error) {
	row := kmsg.NewCreateTopicsRequestTopic()
	row.Topic, row.NumPartitions, row.ReplicationFactor = name, partitions, 1
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics, request.TimeoutMillis = append(request.Topics, row), 15_000
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	return &response.Topics[0], nil
}

func (t *topics) create(ctx context.Context) error {
	partitions := int32(1 + t.random.IntN(3))
	t.id = [16]byte{}
	err := t.settle(ctx, "create", kerr.TopicAlreadyExists, func(ctx context.Context) (int16, error) {
		response, err := createTopic(ctx, t.client, t.name(), partitions)
		if err != nil {
			return 0, err
		}
		t.id = response.TopicID
		return response.ErrorCode, nil
	})
	if err != nil {
		return err
	}
	t.current = newLedger(t.run.t, t.name(), partitions)
	t.run.cluster.operator.forget(t.name())
	t.made++
	return nil
}

func (t *topics) grow(ctx context.Context) error {
	more := t.current.partitions + 1 + t.random.Int32N(2)
	err := t.settle(ctx, "grow", kerr.InvalidPartitions, func(ctx context.Context) (int16, error) {
		row := kmsg.NewCreatePartitionsRequestTopic()
		row.Topic, row.Count = t.name(), more
		request := kmsg.NewPtrCreatePartitionsRequest()
		request.Topics, request.TimeoutMillis = append(request.Topics, row), 15_000
		response, err := request.RequestWith(ctx, t.client)
		if err != nil {
			return 0, err
		}
		return response.Topics[0].ErrorCode, nil
	})
	if err == nil {
		t.current.partitions = more
	}
	return err
}

func (t *topics) delete(ctx context.Context) error {
	err := t.settle(ctx, "delete", kerr.UnknownTopicOrPartition, func(ctx context.Context) (int16, error) {
		name := t.name()
		row := kmsg.NewDeleteTopicsRequestTopic()
		row.Topic = &name
		request := kmsg.NewPtrDeleteTopicsRequest()
		request.TopicNames, request.Topics, request.TimeoutMillis = []string{name}, append(request.Topics, row), 15_000
		response, err := request.RequestWith(ctx, t.client)
		if err != nil {
			return 0, err
		}
		return response.Topics[0].ErrorCode, nil
	})
	if err == nil {
		if t.id != [16]byte{} {
			t.gone = append(t.gone, t.id)
		}
		t.current = nil
	}
	return err
}

// produce sends some records to the current topic.
func (t *topics) produce(ctx context.Context) {
	client := t.run.client(administrator, kgo.DefaultProduceTopic(t.name()))
	defer client.Close()
	sending, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	producer := int(t.run.cluster.Elapsed()) // each client has its own
	for partition := range t.current.partitions {
		s := ledger.Stamp{Producer: producer, Number: int(partition)}
		record, err := client.ProduceSync(sending, &kgo.Record{Partition: partition, Value: []byte(s.String())}).First()
		if err == nil {
			t.current.Acknowledge(partition, record.Offset, s)
		}
	}
}

// judge looks at the topics when all is quiet.
func (t *topics) judge() {
	defer t.client.Close()
	t.run.await("looking at "+t.name(), func(ctx context.Context) {
		for wrong := "not looked at yet"; wrong != ""; time.Sleep(100 * time.Millisecond) {
			if ctx.Err() != nil {
				t.run.t.Errorf("%s: %s", t.name(), wrong)
				return
			}
			wrong = t.look(ctx)
		}
	}, func() {})
	if t.current != nil {
		t.run.judge(t.current)
	}
}

// look says what is wrong with what the cluster shows.
func (t *topics) look(ctx context.Context) (wrong string) {
	deleted := make([]kmsg.MetadataRequestTopic, len(t.gone))
	for i, id := range t.gone {
		deleted[i] = kmsg.MetadataRequestTopic{TopicID: id}
	}
	rows, err := t.ask(ctx, deleted)
	if err != nil {
		return err.Error()
	}
	for _, row := range rows {
		if failure := kerr.ErrorForCode(row.ErrorCode); !errors.Is(failure, kerr.UnknownTopicID) {
			return fmt.Sprintf("topic %x was deleted, now: %v", row.TopicID, failure)
		}
	}
	name := t.name()
	if rows, err = t.ask(ctx, []kmsg.MetadataRequestTopic{{Topic: &name}}); err != nil {
		return err.Error()
	}
	return t.compare(rows[0])
}

// ask returns the rows of topics that are asked for by id or by name, not both.
func (t *topics) ask(ctx context.Context, topics []kmsg.MetadataRequestTopic) ([]kmsg.MetadataResponseTopic, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = topics
	response, err := request.RequestWith(ctx, t.client)
	if err == nil && len(response.Topics) != len(topics) {
		err = fmt.Errorf("%d topics where %d were asked for", len(response.Topics), len(topics))
	}
	if err != nil {
		return nil, err
	}
	return response.Topics, nil
}

func (t *topics) compare(row kmsg.MetadataResponseTopic) (wrong string) {
	switch failure := kerr.ErrorForCode(row.ErrorCode); {
	case t.current == nil && !errors.Is(failure, kerr.UnknownTopicOrPartition):
		return fmt.Sprintf("it was deleted, now it has id %x: %v", row.TopicID, failure)
	case t.current == nil:
		return ""
	case failure != nil:
		return "it was made, now: " + failure.Error()
	case t.id != [16]byte{} && row.TopicID != t.id:
		return fmt.Sprintf("it was made as %x, now it is %x", t.id, row.TopicID)
	case len(row.Partitions) != int(t.current.partitions):
		return fmt.Sprintf("it has %d partitions, was told to have %d", len(row.Partitions), t.current.partitions)
	}
	return ""
}
