package broker_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

// alterKey sets one key of each named resource, or deletes it if value is nil. It returns the first
// error.
func (f *fixture) alterKey(kind kmsg.ConfigResourceType, key string, value *string, names ...string) error {
	config := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: value}
	if value == nil {
		config.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	for _, name := range names {
		request.Resources = append(request.Resources, kmsg.IncrementalAlterConfigsRequestResource{
			ResourceType: kind, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{config},
		})
	}
	answer, err := f.ask(f.activeController(), request)
	if err != nil {
		return err
	}
	for _, row := range answer.(*kmsg.IncrementalAlterConfigsResponse).Resources {
		if row.ErrorCode != 0 {
			return fmt.Errorf("%w: %s", kerr.ErrorForCode(row.ErrorCode), *row.ErrorMessage)
		}
	}
	return nil
}

func TestNewerSettingsNeedFormatLevel3(t *testing.T) {
	const (
		group, topic  = kmsg.ConfigResourceTypeGroupConfig, kmsg.ConfigResourceTypeTopic
		session, zstd = "consumer.session.timeout.ms", "compression.zstd.level"
		advice        = "kaas format-level set 3"
	)
	inBothModes(t, atBaseLevel, func(f *fixture) {
		create := func(name string, config map[string]string) error {
			return f.activeController().CreateTopic(f.t.Context(), name, 1, config)
		}
		must.Succeed(f.t, create("plain", nil))
		if err := create("tuned", map[string]string{zstd: "9"}); err == nil || !strings.Contains(err.Error(), advice) {
			f.t.Errorf("a new topic with %s: %v", zstd, err)
		}
		f.expectError(f.alterKey(topic, zstd, new("9"), "plain"), kerr.InvalidConfig, advice)
		f.expectError(f.alterKey(group, session, new("50000"), "g"), kerr.InvalidConfig, advice)
		must.Succeed(f.t, f.alterKey(group, session, nil, "g"))
		must.Succeed(f.t, f.alterKey(kmsg.ConfigResourceTypeBroker, zstd, new("9"), "")) // older releases ignore it

		must.Succeed(f.t, f.updateLevel(f.activeController(), upgrade, 3, false))
		must.Succeed(f.t, create("tuned", map[string]string{zstd: "9"}))
		must.Succeed(f.t, f.alterKey(topic, zstd, new("9"), "plain"))
		must.Succeed(f.t, f.alterKey(group, session, new("50000"), "g"))
	})
}
