package push

import (
	"context"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

const (
	cleanupPolicy   = "cleanup.policy"
	deleteRetention = "delete.retention.ms"
	maxMessageBytes = "max.message.bytes"
	retentionMs     = "retention.ms"
	retentionBytes  = "retention.bytes"
	segmentBytes    = "segment.bytes"
	timestampType   = "message.timestamp.type"
	createTime      = "CreateTime"

	maxDecompressedBytes = "max.decompressed.message.bytes"
	timestampAfter       = "message.timestamp.after.max.ms"
	timestampBefore      = "message.timestamp.before.max.ms"
	timestampDifference  = "message.timestamp.difference.max.ms"
)

// allowances are the settings with which a lower value makes the target delete or refuse more.
var allowances = []string{retentionMs, retentionBytes, deleteRetention, "min.compaction.lag.ms", maxMessageBytes, timestampAfter}

// afterCutover are the settings with which the target would replace or refuse the copied
// timestamps.
var afterCutover = []string{timestampType, timestampBefore, timestampDifference}

// settings are those of a topic in one cluster.
type settings struct {
	values map[string]string
	own    map[string]bool // not from a default
	err    error
}

// number returns a limit. A missing one, and -1, mean that there is none.
func number(values map[string]string, key string) int64 {
	if n, err := strconv.ParseInt(values[key], 10, 64); err == nil && n >= 0 {
		return n
	}
	return math.MaxInt64
}

func (c *cluster) describeSettings(ctx context.Context, topics []string) (map[string]settings, error) {
	all, request := map[string]settings{}, kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range topics {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
		all[name] = settings{err: c.explain(admin.ErrNoAnswer, "")}
	}
	response, err := request.RequestWith(ctx, c.raw)
	if err != nil {
		return nil, c.explain(err, "")
	}
	for _, r := range response.Resources {
		s := settings{map[string]string{}, map[string]bool{}, c.explain(kerr.ErrorForCode(r.ErrorCode), "DescribeConfigs on the topic")}
		for _, entry := range r.Configs {
			s.values[entry.Name], s.own[entry.Name] = text(entry.Value), entry.Source == kmsg.ConfigSourceDynamicTopicConfig
		}
		all[r.ResourceName] = s
	}
	return all, nil
}

// chooseSettings returns what to set on the target, whose values are those of an existing topic or
// the defaults for a new one. Besides a topic's own settings, it carries over the defaults of kaas
// that decide which records are kept.
func (p *Push) chooseSettings(topic string, source settings, target map[string]string, exists bool) map[string]string {
	chosen, wanted := map[string]string{}, maps.Clone(source.values)
	if wanted[topicconfig.CleanupPaused] == "true" {
		wanted[retentionMs], wanted[retentionBytes] = "-1", "-1"
		p.warnf("%s gets unlimited retention on the target, because it has %s on kaas", topic, topicconfig.CleanupPaused)
	}
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		value, allowance := wanted[key], slices.Contains(allowances, key)
		present, known := target[key]
		switch {
		case !metastore.IsCopied(key), !source.own[key] && !allowance && key != cleanupPolicy && key != timestampType:
		case known && present == value && (exists || !source.own[key]):
		case !known:
			if source.own[key] {
				p.warnf("%s: %s=%s is not copied, because the target does not know it", topic, key, value)
			}
		case slices.Contains(afterCutover, key) && value != createTime:
			p.warnf("%s: set %s=%s on the target after the last push; the copy would lose its timestamps to it", topic, key, value)
		case exists && allowance && number(wanted, key) < number(target, key):
			p.warnf("%s: %s stays %s on the target, and is %s on kaas; a lower value could delete or refuse records", topic, key, present, value)
		default:
			chosen[key] = value
		}
	}
	if !exists && target[timestampType] != createTime {
		chosen[timestampType] = createTime
	}
	return chosen
}

// dropInvalid removes the settings whose values the target refuses, unless records depend on them.
func (p *Push) dropInvalid(topic string, chosen map[string]string, validate func(map[string]string) error) error {
	if err := validate(chosen); !isInvalid(err) {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(chosen)) {
		if key == cleanupPolicy || key == timestampType || slices.Contains(allowances, key) {
			continue
		}
		if err := validate(map[string]string{key: chosen[key]}); isInvalid(err) {
			p.warnf("%s: %s=%s is not copied: %v", topic, key, chosen[key], err)
			delete(chosen, key)
		} else if err != nil {
			return err
		}
	}
	return validate(chosen)
}
