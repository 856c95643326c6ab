package topicconfig_test

import (
	"reflect"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

func TestDescriberResolvesEqualSettingsOnce(t *testing.T) {
	describer := topicconfig.NewDescriber(config.Values{})
	var previous any
	for _, step := range []struct {
		name      string
		overrides map[string]string
		names     []string
		shared    bool
	}{
		{"defaults", nil, nil, false},
		{"defaults again", map[string]string{}, nil, true},
		{"an override", map[string]string{"retention.ms": "1"}, nil, false},
		{"the same override", map[string]string{"retention.ms": "1"}, nil, true},
		{"another value", map[string]string{"retention.ms": "2"}, nil, false},
		{"one name", map[string]string{"retention.ms": "2"}, []string{"retention.ms"}, false},
	} {
		got := describer.Describe(step.overrides, step.names)
		if want := topicconfig.Describe(config.Values{}, step.overrides, step.names); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, want %v", step.name, got, want)
		}
		if shared := previous == any(&got[0]); shared != step.shared {
			t.Errorf("%s: shared is %t", step.name, shared)
		}
		previous = &got[0]
	}
}
