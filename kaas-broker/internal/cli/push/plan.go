package push

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

const aclReadWrite = "Read and Write on the topic"

// plan is what a topic lacks on the target.
type plan struct {
	topic  *topic
	target topicRef
	// count is the number of partitions on kaas, and present that on the target.
	count, present int
	// replicas is the replication factor on the target, which has this many brokers.
	replicas, sourceReplicas, brokers int
	settings                          map[string]string
	partitions                        []*partition // that are not being copied yet
	err                               error
}

// compare completes the plans, and lets the target validate them.
func (p *Push) compare(ctx context.Context, plans []*plan) error {
	names := make([]string, len(plans))
	for i, plan := range plans {
		names[i] = plan.topic.name
	}
	described, err := p.target.describe(ctx, names...)
	if err != nil {
		return err
	}
	targets := map[string]*kmsg.MetadataResponseTopic{}
	for i, t := range described.Topics {
		targets[text(t.Topic)] = &described.Topics[i]
	}
	sourceSettings, err := p.source.describeSettings(ctx, names)
	if err != nil {
		return err
	}
	targetSettings, err := p.target.describeSettings(ctx, names)
	if err != nil {
		return err
	}
	for _, plan := range plans {
		name := plan.topic.name
		plan.brokers = len(described.Brokers)
		if plan.err = cmp.Or(plan.err, sourceSettings[name].err); plan.err == nil && targets[name] == nil {
			plan.err = p.target.explain(admin.ErrNoAnswer, "")
		} else if plan.err == nil {
			plan.err = p.compareTopic(ctx, plan, targets[name], sourceSettings[name], targetSettings[name])
		}
	}
	return nil
}

func (p *Push) compareTopic(ctx context.Context, plan *plan, described *kmsg.MetadataResponseTopic, source, target settings) (err error) {
	name := plan.topic.name
	if err := p.target.permits(described, aclReadWrite, kmsg.ACLOperationRead, kmsg.ACLOperationWrite); err != nil {
		return err
	}
	plan.target, plan.present, plan.replicas = topicRef{name, described.TopicID}, len(described.Partitions), replicationFactor(described)
	switch exists := described.ErrorCode != kerr.UnknownTopicOrPartition.Code; {
	case !exists && len(plan.topic.partitions) > 0:
		return retryf("it was deleted on the target: repeat the command for a fresh copy")
	case !exists:
		if target.values, err = p.create(ctx, plan, nil, true); err != nil {
			return err
		}
	case plan.present == 0:
		return p.target.explain(kerr.LeaderNotAvailable, "")
	case target.err != nil:
		return target.err
	case target.values[timestampType] != createTime:
		return refusef("the target would replace its timestamps: set %s=%s there until the last push has ended", timestampType, createTime)
	case plan.present > plan.count:
		p.warnf("%s has %d partitions on the target and %d on kaas, so producers will choose other partitions for its keys", name, plan.present, plan.count)
	}
	plan.settings = p.chooseSettings(name, source, target.values, plan.present > 0)
	p.planReplicas(plan, source.values, target.values)
	if err := p.dropInvalid(name, plan.settings, func(settings map[string]string) error { return p.change(ctx, plan, settings, true) }); err != nil {
		return err
	}
	plan.topic.limits.Store(newLimits(source.values, target.values, plan.settings))
	switch {
	case plan.present == 0 && !p.copying: // later, targetBroker may be gone
		return p.mayUseNewTopic(ctx, name)
	case p.DryRun: // a copy waits for the replicas
		return checkInSync(described, target.values)
	}
	return nil
}

func isInvalid(err error) bool {
	return errors.Is(err, kerr.InvalidConfig) || errors.Is(err, kerr.InvalidRequest) || errors.Is(err, kerr.PolicyViolation)
}

// change creates the topic, or sets its settings and adds its partitions.
func (p *Push) change(ctx context.Context, plan *plan, settings map[string]string, validateOnly bool) error {
	if plan.present == 0 {
		_, err := p.create(ctx, plan, settings, validateOnly)
		return err
	}
	name, alter, grow := plan.topic.name, p.target.adm.AlterTopicConfigs, p.target.adm.UpdatePartitions
	if validateOnly {
		alter, grow = p.target.adm.ValidateAlterTopicConfigs, p.target.adm.ValidateUpdatePartitions
	}
	var changes []kadm.AlterConfig
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		changes = append(changes, kadm.AlterConfig{Op: kadm.SetConfig, Name: key, Value: new(settings[key])})
	}
	if len(changes) > 0 {
		responses, err := alter(ctx, changes, name)
		for _, r := range responses {
			err = cmp.Or(err, admin.WithMessage(r.Err, r.ErrMessage))
		}
		if err != nil {
			return p.target.explain(unwrapShards(err), "AlterConfigs on the topic, to set "+changes[0].Name)
		}
	}
	if plan.present >= plan.count {
		return nil
	}
	responses, err := grow(ctx, plan.count, name)
	if r := responses[name]; !errors.Is(r.Err, kerr.InvalidPartitions) { // they exist by now
		err = cmp.Or(err, admin.WithMessage(r.Err, r.ErrMessage))
	}
	return p.target.explain(err, "Alter on the topic, to add partitions")
}

// unwrapShards makes the first error of a request to several brokers visible to errors.Is.
func unwrapShards(err error) error {
	if shards, is := errors.AsType[*kadm.ShardErrors](err); is && len(shards.Errs) > 0 {
		return shards.Errs[0].Err
	}
	return err
}

// create creates the topic, and returns all its settings. A plan without a replication factor gets
// the target's default.
func (p *Push) create(ctx context.Context, plan *plan, settings map[string]string, validateOnly bool) (map[string]string, error) {
	t := kmsg.CreateTopicsRequestTopic{Topic: plan.topic.name, NumPartitions: int32(plan.count), ReplicationFactor: int16(cmp.Or(plan.replicas, -1))}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: new(settings[key])})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics, request.ValidateOnly, request.TimeoutMillis = append(request.Topics, t), validateOnly, requestTimeoutMillis
	response, err := request.RequestWith(ctx, p.target.raw)
	if err != nil || len(response.Topics) != 1 {
		return nil, p.target.explain(cmp.Or(err, admin.ErrNoAnswer), "")
	}
	result := response.Topics[0]
	switch err := admin.WithMessage(kerr.ErrorForCode(cmp.Or(result.ErrorCode, result.ConfigErrorCode)), text(result.ErrorMessage)); {
	case errors.Is(err, kerr.TopicAlreadyExists) && validateOnly:
		return nil, retryError{err}
	case err != nil && !errors.Is(err, kerr.TopicAlreadyExists): // an earlier attempt may have created it
		return nil, p.target.explain(err, "Create and DescribeConfigs on the topic")
	}
	plan.replicas = max(plan.replicas, int(result.ReplicationFactor))
	values := map[string]string{}
	for _, entry := range result.Configs {
		values[entry.Name] = text(entry.Value)
	}
	return values, nil
}

// apply makes the change, and waits until the target lists the new partitions.
func (p *Push) apply(ctx context.Context, plan *plan) error {
	if err := p.persist(ctx, func(ctx context.Context) error { return p.change(ctx, plan, plan.settings, false) }); err != nil {
		return err
	}
	p.mu.Lock()
	plan.record()
	p.mu.Unlock()
	if plan.present >= plan.count {
		return nil
	}
	return p.persist(ctx, func(ctx context.Context) error {
		described, err := p.target.describe(ctx, plan.topic.name)
		if err != nil {
			return err
		}
		if len(described.Topics) != 1 || len(described.Topics[0].Partitions) < plan.count {
			return retryf("the target does not list its %d partitions", plan.count)
		}
		for _, part := range plan.partitions {
			part.target.id = described.Topics[0].TopicID
		}
		return p.target.permits(&described.Topics[0], aclReadWrite, kmsg.ACLOperationRead, kmsg.ACLOperationWrite)
	})
}

// record notes the plan for the report. It needs Push.mu.
func (plan *plan) record() {
	t := plan.topic
	if maps.Copy(t.settings, plan.settings); plan.present == 0 {
		t.created, t.replicas = true, plan.replicas
	} else {
		t.added += max(plan.count-plan.present, 0)
	}
}
