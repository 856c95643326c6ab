package apply

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// request sends each kind of change in as few requests as a controller accepts. With validateOnly the
// brokers carry nothing out. What fails is among the Errors of its row.
func request(ctx context.Context, cluster kmsg.Requestor, changes []Change, validateOnly bool) {
	var created, configured, grown []*Change
	for i := range changes {
		c := &changes[i]
		if c.Action == Create {
			created = append(created, c)
			continue
		}
		if len(c.Config) > 0 {
			configured = append(configured, c)
		}
		if c.Partitions != nil {
			grown = append(grown, c)
		}
	}
	validator := &validator{Requestor: cluster, planned: adminapi.Planned{Partitions: map[string]int32{}}}
	if validateOnly {
		cluster = validator
	}
	for _, kind := range []struct {
		changes []*Change
		send    func(ctx context.Context, cluster kmsg.Requestor, changes []*Change, validateOnly bool) (answers, error)
		effect  effect
	}{
		{created, createTopics, effect{partitions: true, config: true}},
		{configured, alterConfigs, effect{config: true}},
		{grown, createPartitions, effect{partitions: true}},
	} {
		for _, batch := range admin.Batches(kind.changes, (*Change).size) {
			refusals, err := kind.send(ctx, cluster, batch, validateOnly)
			refusals.record(batch, err)
			validator.count(batch, kind.effect)
		}
	}
}

// assumedPartitions stands for the broker's default, which is unknown before the validation.
const assumedPartitions = 50

// size counts what a controller has to write for the change.
func (c *Change) size() int {
	if c.Partitions == nil {
		return len(c.Config)
	}
	return 1 + len(c.Config) + int(cmp.Or(c.Partitions.To, assumedPartitions)-c.Partitions.From)
}

// answers are the errors of a response's rows by topic, nil for those that went well.
type answers map[string]error

// record adds each refusal, or the error of the whole request, to its change.
func (a answers) record(changes []*Change, err error) {
	for _, c := range changes {
		why, answered := a[c.Topic]
		switch {
		case err != nil:
			why = err
		case !answered:
			why = errUnanswered
		}
		if why = explainStorage(why); why != nil {
			c.Errors = append(c.Errors, why.Error())
		}
	}
}

func createTopics(ctx context.Context, cluster kmsg.Requestor, changes []*Change, validateOnly bool) (answers, error) {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.ValidateOnly, request.TimeoutMillis = validateOnly, timeLeft(ctx)
	for _, c := range changes {
		row := kmsg.NewCreateTopicsRequestTopic()
		row.Topic, row.NumPartitions, row.ReplicationFactor = c.Topic, orDefault(c.Partitions.To), orDefault(c.replicas)
		for _, s := range c.Config {
			row.Configs = append(row.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: s.Key, Value: s.To})
		}
		request.Topics = append(request.Topics, row)
	}
	response, err := request.RequestWith(ctx, cluster)
	if err != nil {
		return nil, fmt.Errorf("create topics: %w", err)
	}
	refusals, partitions := make(answers, len(changes)), make(map[string]int32, len(changes))
	for _, row := range response.Topics {
		refusals[row.Topic], partitions[row.Topic] = refusal(row.ErrorCode, row.ErrorMessage), row.NumPartitions
	}
	for _, c := range changes {
		c.Partitions.To = max(c.Partitions.To, partitions[c.Topic]) // the broker's default is known now
	}
	return refusals, nil
}

func alterConfigs(ctx context.Context, cluster kmsg.Requestor, changes []*Change, validateOnly bool) (answers, error) {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.ValidateOnly = validateOnly
	for _, c := range changes {
		row := kmsg.NewIncrementalAlterConfigsRequestResource()
		row.ResourceType, row.ResourceName = kmsg.ConfigResourceTypeTopic, c.Topic
		for _, s := range c.Config {
			change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: s.Key, Op: kmsg.IncrementalAlterConfigOpSet, Value: s.To}
			if s.To == nil {
				change.Op = kmsg.IncrementalAlterConfigOpDelete
			}
			row.Configs = append(row.Configs, change)
		}
		request.Resources = append(request.Resources, row)
	}
	response, err := request.RequestWith(ctx, cluster)
	if err != nil {
		return nil, fmt.Errorf("change its configuration: %w", err)
	}
	refusals := make(answers, len(changes))
	for _, row := range response.Resources {
		refusals[row.ResourceName] = refusal(row.ErrorCode, row.ErrorMessage)
	}
	return refusals, nil
}

func createPartitions(ctx context.Context, cluster kmsg.Requestor, changes []*Change, validateOnly bool) (answers, error) {
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.ValidateOnly, request.TimeoutMillis = validateOnly, timeLeft(ctx)
	for _, c := range changes {
		row := kmsg.NewCreatePartitionsRequestTopic()
		row.Topic, row.Count = c.Topic, c.Partitions.To
		request.Topics = append(request.Topics, row)
	}
	response, err := request.RequestWith(ctx, cluster)
	if err != nil {
		return nil, fmt.Errorf("add partitions: %w", err)
	}
	refusals := make(answers, len(changes))
	for _, row := range response.Topics {
		refusals[row.Topic] = refusal(row.ErrorCode, row.ErrorMessage)
	}
	return refusals, nil
}

// orDefault is a number as CreateTopics wants it: -1 leaves it to the broker (KIP-464).
func orDefault[N int16 | int32](number N) N {
	if number == 0 {
		return -1
	}
	return number
}

// timeLeft is how long the broker may take, in milliseconds.
func timeLeft(ctx context.Context) int32 {
	const usual = 30 * time.Second
	left := usual
	if deadline, has := ctx.Deadline(); has {
		left = max(min(time.Until(deadline), usual), 0)
	}
	return int32(left.Milliseconds())
}
