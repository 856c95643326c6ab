package schema

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/apiserver"
)

// keysOfBroker checks that spec.config lists the topic keys that a broker has, describes them as
// the broker does, and accepts the broker's own values and all units.
func keysOfBroker(t *testing.T, server *apiserver.Server, config property) {
	values := make(map[string]string)
	for _, key := range describeTopic(t, slices.Collect(maps.Keys(config.Properties))) {
		values[key.Name] = *key.Value
		listed, has := config.Properties[key.Name]
		if !has {
			t.Errorf("%s is not listed in spec.config", key.Name)
			continue
		}
		if got := strings.Join(strings.Fields(listed.Description), " "); got != *key.Documentation {
			t.Errorf("%s is described as %q, by the broker as %q", key.Name, got, *key.Documentation)
		}
	}
	fields := v1alpha1.ConfigFields()
	for name := range config.Properties {
		if _, has := values[name]; !has && fields[name] == "" {
			t.Errorf("spec.config lists %s, which the broker does not know", name)
		}
	}
	for field := range fields {
		if _, has := config.Properties[field]; !has {
			t.Errorf("%s is not listed in spec.config", field)
		}
	}
	applyConfig(t, server, values)

	// A unit converts to a number only where the key has that kind of unit.
	for _, samples := range [][]string{{"7d", " 1d 12h ", "1.5h", ".5s", "5.s", "1000us"}, {"1GiB", "256Mi", "1.5 gb", "5kB", "100B"}} {
		for _, sample := range samples {
			withUnits := map[string]string{}
			for name := range config.Properties {
				plain, err := v1alpha1.TopicConfig{name: v1alpha1.TextValue(sample)}.Overrides()
				if err == nil && !slices.Contains(slices.Collect(maps.Values(plain)), sample) {
					withUnits[name] = sample
				}
			}
			if len(withUnits) < 8 {
				t.Errorf("only %v take %q", withUnits, sample)
			}
			aliases := maps.Clone(withUnits)
			maps.DeleteFunc(withUnits, func(name, _ string) bool { return fields[name] != "" })
			maps.DeleteFunc(aliases, func(name, _ string) bool { return fields[name] == "" })
			applyConfig(t, server, withUnits)
			applyConfig(t, server, aliases)
		}
	}
}

func applyConfig(t *testing.T, server *apiserver.Server, values map[string]string) {
	t.Helper()
	topic := v1alpha1.KafkaTopic{Spec: v1alpha1.KafkaTopicSpec{Config: v1alpha1.TopicConfig{}}}
	topic.APIVersion, topic.Kind, topic.Name = v1alpha1.APIVersion, v1alpha1.KindKafkaTopic, "values-of-the-broker"
	topic.Spec.Config.SetOverrides(values)
	manifest, err := json.Marshal(topic)
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Client(t).DryRun(t.Context(), string(manifest)); err != nil {
		t.Errorf("%v: %v", values, err)
	}
}

// describeTopic asks a broker for the configuration of a topic that has none of its own. Keys
// that are newer than Kafka 3.7 are described only by name, so it also asks for those listed.
func describeTopic(t *testing.T, listed []string) []kmsg.DescribeConfigsResponseResourceConfig {
	t.Helper()
	broker := brokertest.Start(t)
	broker.CreateTopic("orders", 1, nil)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addr()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	var configs []kmsg.DescribeConfigsResponseResourceConfig
	for _, names := range [][]string{nil, listed} {
		request := kmsg.NewPtrDescribeConfigsRequest()
		request.IncludeDocumentation = true
		request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders", ConfigNames: names}}
		response, err := request.RequestWith(t.Context(), client)
		if err != nil {
			t.Fatal(err)
		}
		if len(response.Resources) != 1 || len(response.Resources[0].Configs) == 0 {
			t.Fatalf("the broker described %+v", response.Resources)
		}
		configs = append(configs, response.Resources[0].Configs...)
	}
	return configs
}
