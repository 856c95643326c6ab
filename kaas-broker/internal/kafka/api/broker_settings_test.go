package api_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/clusterview"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// replaceResource is the request of an AlterConfigs for one resource, with pairs of name and value.
func replaceResource(kind kmsg.ConfigResourceType, name string, pairs ...string) *kmsg.AlterConfigsRequest {
	request := kmsg.NewPtrAlterConfigsRequest()
	request.Version = 2
	resource := kmsg.NewAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kind, name
	for i := 0; i+1 < len(pairs); i += 2 {
		config := kmsg.NewAlterConfigsRequestResourceConfig()
		config.Name, config.Value = pairs[i], &pairs[i+1]
		resource.Configs = append(resource.Configs, config)
	}
	request.Resources = append(request.Resources, resource)
	return request
}

func (b *bench) replace(request *kmsg.AlterConfigsRequest) kmsg.AlterConfigsResponseResource {
	b.t.Helper()
	return ask[*kmsg.AlterConfigsResponse](b, request).Resources[0]
}

// settings are those that were set while brokers run.
func (b *bench) settings() string { return fmt.Sprint(b.policies.Current().Settings) }

func TestIncrementalAlterConfigsOfBrokers(t *testing.T) {
	const none = "map[]"
	cases := []struct {
		name    string
		broker  string
		changes []change
		code    int16
		says    string
		after   string
	}{
		{"this broker", "7", []change{set("message.max.bytes", " 5 ")}, 0, "", "map[7:map[message.max.bytes:5]]"},
		{"all brokers", "", []change{set("message.max.bytes", "5")}, 0, "", "map[:map[message.max.bytes:5]]"},
		{"this broker by another name", "07", []change{set("message.max.bytes", "5")}, 0, "", "map[7:map[message.max.bytes:5]]"},
		{"what means nothing here", "7", []change{set("background.threads", "12"), set("sasl.kerberos.min.time.before.relogin", "1")}, 0, "", "map[7:map[background.threads:12 sasl.kerberos.min.time.before.relogin:1]]"},
		{"throttled replication", "7", []change{set("leader.replication.throttled.rate", "12")}, 0, "", "map[7:map[leader.replication.throttled.rate:12]]"},
		{"a limit of a listener", "", []change{set("listener.name.clients.max.connections", "12")}, 0, "", "map[:map[listener.name.clients.max.connections:12]]"},
		{"a key of a plug-in", "7", []change{set("confluent.balancer.enable", "true")}, 0, "", "map[7:map[confluent.balancer.enable:]]"},
		{"a password is not kept", "7", []change{set("listener.name.other.ssl.key.password", "secret")}, 0, "", "map[7:map[listener.name.other.ssl.key.password:]]"},
		{"a password of a TLS listener", "7", []change{set("listener.name.clients.ssl.key.password", "secret")}, 42, "only when it starts", none},
		{"append", "", []change{plus("log.cleanup.policy", "compact")}, 0, "", "map[:map[log.cleanup.policy:delete,compact]]"},
		{"subtract", "", []change{minus("log.cleanup.policy", "delete")}, 0, "", "map[:map[log.cleanup.policy:]]"},
		{"append to a number", "7", []change{plus("message.max.bytes", "1")}, 40, "message.max.bytes", none},
		{"delete what is not set", "7", []change{unset("message.max.bytes"), unset("num.partitions"), unset("nope")}, 0, "", none},
		{"a static key", "7", []change{set("num.partitions", "3")}, 42, "Cannot update these configs dynamically: Set(num.partitions)", none},
		{"a static and a dynamic key", "7", []change{set("message.max.bytes", "3"), set("num.partitions", "3")}, 42, "num.partitions", none},
		{"a key of kaas", "7", []change{set("kaas.log.level", "debug")}, 42, "kaas.log.level", none},
		{"an unknown key", "7", []change{set("message.max.byte", "3")}, 40, "did you mean message.max.bytes", none},
		{"a bad value", "7", []change{set("message.max.bytes", "x")}, 42, "Invalid value x for configuration message.max.bytes: Not a number of type INT", none},
		{"no threads", "7", []change{set("background.threads", "0")}, 42, "at least 1", none},
		{"no address may connect", "7", []change{set("max.connections.per.ip", "0")}, 42, "only if max.connections.per.ip.overrides", none},
		{"one address may connect", "7", []change{set("max.connections.per.ip", "0"), set("max.connections.per.ip.overrides", "::1:5")}, 0, "", "map[7:map[max.connections.per.ip:0 max.connections.per.ip.overrides:::1:5]]"},
		{"no connections", "", []change{set("max.connections", "0")}, 42, "at least 1", none},
		{"no connections of a listener", "", []change{set("listener.name.clients.max.connections", "0")}, 42, "at least 1", none},
		{"a host without an address", "", []change{set("max.connections.per.ip.overrides", "host:5")}, 42, "host", none},
		{"a key of one broker for all", "", []change{set("sasl.kerberos.kinit.cmd", "x")}, 42, "broker id must be specified", none},
		{"a certificate of no listener", "7", []change{set("ssl.keystore.location", "/x")}, 42, "listener prefix", none},
		{"another certificate", "7", []change{set("listener.name.clients.ssl.keystore.location", "/x")}, 42, "only when it starts", none},
		{"the certificate that there is", "7", []change{set("listener.name.clients.ssl.keystore.location", "/there")}, 0, "", none},
		{"users of PLAIN", "7", []change{set("listener.name.clients.plain.sasl.jaas.config", "x")}, 42, "only when it starts", none},
		{"super users", "7", []change{set("super.users", "User:eve")}, 42, "Cannot update these configs dynamically", none},
		{"addresses", "7", []change{set("advertised.listeners", "CLIENTS://x:1")}, 42, "only when it starts", none},
		{"null", "7", []change{{0, "message.max.bytes", nil}}, 42, "message.max.bytes", none},
		{"twice", "7", []change{set("message.max.bytes", "1"), unset("message.max.bytes")}, 42, "twice", none},
		{"another broker", "8", []change{set("message.max.bytes", "1")}, 42, "broker 8", none},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			b := newBench(t, brokerValues(t, "listeners=CLIENTS://127.0.0.1:0", "listener.security.protocol.map=CLIENTS:SSL",
				"listener.name.clients.ssl.keystore.location=/there"))
			request := alterRequest(1, alterResource(ofBroker, c.broker, c.changes...))
			for _, request.ValidateOnly = range []bool{true, false} {
				row := b.alter(request)[0]
				if row.ErrorCode != c.code || !strings.Contains(text(row.ErrorMessage), c.says) {
					t.Errorf("error %d %s", row.ErrorCode, text(row.ErrorMessage))
				}
				if request.ValidateOnly && b.settings() != none {
					t.Errorf("validate only left %s", b.settings())
				}
			}
			if got := b.settings(); got != c.after {
				t.Errorf("settings %s, want %s", got, c.after)
			}
		})
	}
}

// What kafka-configs.sh does: it reads the settings of a broker and writes all of them back with one
// more.
func TestAlterConfigsReplacesTheSettingsOfABroker(t *testing.T) {
	b := newBench(t)
	for _, step := range []struct {
		pairs []string
		after string
	}{
		{[]string{"message.max.bytes", "5", "log.retention.ms", "6"}, "map[7:map[log.retention.ms:6 message.max.bytes:5]]"},
		{[]string{"log.retention.ms", "6"}, "map[7:map[log.retention.ms:6]]"},
		{nil, "map[]"},
	} {
		if row := b.replace(replaceResource(ofBroker, "7", step.pairs...)); row.ErrorCode != 0 || b.settings() != step.after {
			t.Errorf("error %d %s, settings %s, want %s", row.ErrorCode, text(row.ErrorMessage), b.settings(), step.after)
		}
	}
	if row := b.replace(replaceResource(ofLogger, "7", "root", "INFO")); row.ErrorCode != 42 {
		t.Errorf("loggers: error %d", row.ErrorCode)
	}
}

func TestAlterConfigsReplacesTheSettingsOfATopic(t *testing.T) {
	b := newBench(t)
	b.topic("t", 1, "retention.ms", "1", "segment.ms", "7")
	if row := b.replace(replaceResource(ofTopic, "t", "retention.ms", "x")); row.ErrorCode != 40 || b.own("t") != "map[retention.ms:1 segment.ms:7]" {
		t.Errorf("error %d, own values %s", row.ErrorCode, b.own("t"))
	}
	if row := b.replace(replaceResource(ofTopic, "t", "retention.ms", "5")); row.ErrorCode != 0 || b.own("t") != "map[retention.ms:5]" {
		t.Errorf("error %d, own values %s", row.ErrorCode, b.own("t"))
	}
}

func TestDescribeConfigsBelowSettingsOfRunningBrokers(t *testing.T) {
	b := newBench(t, brokerValues(t, "message.max.bytes=1"))
	b.topic("t", 1)
	b.alter(alterRequest(1, alterResource(ofBroker, "7", set("message.max.bytes", "3")), alterResource(ofBroker, "", set("message.max.bytes", "2"), set("leader.replication.throttled.rate", "9"))))
	const below = "[message.max.bytes=3 2] [message.max.bytes=2 3] [message.max.bytes=1 4] [message.max.bytes=1048588 5]"
	for name, c := range map[string]struct {
		resource kmsg.DescribeConfigsRequestResource
		want     []string
	}{
		"this broker": {describeResource(ofBroker, "7", "message.max.bytes", "leader.replication.throttled.rate"), []string{
			"message.max.bytes=3 source 2 type 3 " + below, "leader.replication.throttled.rate=9 source 3 type 5 [leader.replication.throttled.rate=9 3]",
		}},
		"all brokers": {describeResource(ofBroker, ""), []string{
			"message.max.bytes=2 source 3 type 3 [message.max.bytes=2 3]", "leader.replication.throttled.rate=9 source 3 type 5 [leader.replication.throttled.rate=9 3]",
		}},
		"a topic": {describeResource(ofTopic, "t", "max.message.bytes"), []string{"max.message.bytes=3 source 2 type 3 " + below}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, config := range b.describe(describeRequest(4, c.resource))[0].Configs {
				got = append(got, configLine(config))
				if config.ReadOnly != strings.Contains(config.Name, "throttled") {
					t.Errorf("%s: read-only %t", config.Name, config.ReadOnly)
				}
			}
			if strings.Join(got, "\n") != strings.Join(c.want, "\n") {
				t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(c.want, "\n"))
			}
		})
	}
}

// beside is a cluster with a second broker.
type beside struct{ api.Cluster }

func (c beside) Brokers() []api.Broker { return append(c.Cluster.Brokers(), api.Broker{NodeID: 8}) }

func TestSettingsOfAnotherBrokerOfTheCluster(t *testing.T) {
	b := newBench(t, brokerValues(t, "num.partitions=3"), func(s *setup) {
		s.cluster = func(b *bench, partitions api.Partitions) api.Cluster {
			return beside{clusterview.NewSingle(api.Broker{NodeID: nodeID}, partitions, b.coordinated)}
		}
	})
	rows := b.alter(alterRequest(1, alterResource(ofBroker, "8", set("message.max.bytes", "5")), alterResource(ofBroker, "9", set("message.max.bytes", "5"))))
	if rows[0].ErrorCode != 0 || rows[1].ErrorCode != 42 || b.settings() != "map[8:map[message.max.bytes:5]]" {
		t.Errorf("%+v, settings %s", rows, b.settings())
	}
	configs := b.describe(describeRequest(4, describeResource(ofBroker, "8")))[0].Configs
	if len(configs) != 1 || text(configs[0].Value) != "5" {
		t.Errorf("%+v", configs)
	}
}

func TestIncrementalAlterConfigsOfLoggers(t *testing.T) {
	cases := []struct {
		name    string
		changes []change
		code    int16
		says    string
		levels  string // of root and kafka.server.KafkaApis
	}{
		{"root", []change{set("root", "WARN")}, 0, "", "WARN WARN"},
		{"another", []change{set("kafka.server.KafkaApis", "DEBUG")}, 0, "", "FATAL DEBUG"},
		{"removed", []change{unset("kafka.server.KafkaApis")}, 0, "", "FATAL FATAL"},
		{"root removed", []change{unset("root")}, 42, "root", "FATAL FATAL"},
		{"no level", []change{set("kafka.server.KafkaApis", "DEBUG"), set("root", "LOUD")}, 40, "LOUD", "FATAL FATAL"},
		{"empty", []change{set("root", "")}, 40, "", "FATAL FATAL"},
		{"null", []change{{0, "root", nil}}, 42, "root", "FATAL FATAL"},
		{"unknown", []change{set("nope", "INFO")}, 40, "nope", "FATAL FATAL"},
		{"appended", []change{plus("root", "INFO")}, 42, "root", "FATAL FATAL"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			b := newBench(t)
			b.alter(alterRequest(1, alterResource(ofLogger, "7", set("root", "FATAL"))))
			request := alterRequest(1, alterResource(ofLogger, "7", c.changes...))
			for _, request.ValidateOnly = range []bool{true, false} {
				if row := b.alter(request)[0]; row.ErrorCode != c.code || !strings.Contains(text(row.ErrorMessage), c.says) {
					t.Errorf("error %d %s", row.ErrorCode, text(row.ErrorMessage))
				}
				if !request.ValidateOnly {
					continue
				}
				if got := b.levels(); got != "FATAL FATAL" {
					t.Errorf("validate only left levels %s", got)
				}
			}
			if got := b.levels(); got != c.levels || b.settings() != "map[]" {
				t.Errorf("levels %s, want %s; settings %s", got, c.levels, b.settings())
			}
		})
	}
}

func (b *bench) levels() string {
	b.t.Helper()
	found := map[string]string{}
	for _, config := range b.describe(describeRequest(4, describeResource(ofLogger, "7")))[0].Configs {
		found[config.Name] = text(config.Value)
	}
	return found["root"] + " " + found["kafka.server.KafkaApis"]
}

func TestSubscriptionsToClientMetrics(t *testing.T) {
	b := newBench(t)
	names := func() string {
		response := ask[*kmsg.ListConfigResourcesResponse](b, kmsg.NewPtrListConfigResourcesRequest())
		var names []string
		for _, resource := range response.ConfigResources {
			names = append(names, resource.Name)
		}
		return fmt.Sprint(names, response.ErrorCode)
	}
	for _, step := range []struct {
		name    string
		changes []change
		code    int16
		names   string
	}{
		{"b", []change{set("metrics", "org.apache."), set("interval.ms", "1000"), set("match", "client_id=a.*")}, 0, "[b] 0"},
		{"a", []change{set("metrics", "org.apache.")}, 0, "[a b] 0"},
		{"b", []change{set("interval.ms", "99")}, 42, "[a b] 0"},
		{"b", []change{set("match", "color=red")}, 40, "[a b] 0"},
		{"b", []change{set("match", "client_id=(")}, 40, "[a b] 0"},
		{"b", []change{set("nope", "1")}, 42, "[a b] 0"},
		{"b", []change{plus("metrics", "x")}, 40, "[a b] 0"},
		{"b", []change{unset("metrics"), unset("interval.ms"), unset("match")}, 0, "[a] 0"},
	} {
		row := b.alter(alterRequest(1, alterResource(ofMetrics, step.name, step.changes...)))[0]
		if row.ErrorCode != step.code || names() != step.names {
			t.Errorf("%s %v: error %d %s, there are %s, want %s", step.name, step.changes, row.ErrorCode, text(row.ErrorMessage), names(), step.names)
		}
	}
	configs := b.describe(describeRequest(4, describeResource(ofMetrics, "a")))[0].Configs
	if len(configs) != 1 || configLine(configs[0]) != "metrics=org.apache. source 7 type 0" {
		t.Errorf("%+v", configs)
	}
}

// frozen policies cannot be changed.
type frozen struct{ api.Policies }

func (frozen) Change(context.Context, func(*policy.Policy) error) (*policy.Policy, error) {
	return nil, errors.New("the disk is gone")
}

func TestSettingsThatCannotBeKept(t *testing.T) {
	b := newBench(t, func(s *setup) { s.policies = func(p api.Policies) api.Policies { return frozen{p} } })
	rows := b.alter(alterRequest(1, alterResource(ofBroker, "7", set("message.max.bytes", "5")), alterResource(ofBroker, "", set("num.partitions", "5"))))
	if rows[0].ErrorCode != -1 || rows[1].ErrorCode != -1 && rows[1].ErrorCode != 42 {
		t.Errorf("%+v", rows)
	}
}

func TestUpdateFeatures(t *testing.T) {
	const upgrade, safe, unsafe = 1, 2, 3
	for _, c := range []struct {
		name         string
		feature      string
		level        int16
		kind         int8
		validateOnly bool
		code         int16
	}{
		{"the level that is set", "metadata.version", 19, upgrade, false, 0},
		{"a later one", "metadata.version", 20, upgrade, true, 95},
		{"an earlier one", "metadata.version", 18, upgrade, true, 95},
		{"a safe downgrade, only validated", "metadata.version", 18, safe, true, 0},
		{"a safe downgrade", "metadata.version", 18, safe, false, 95},
		{"a downgrade that loses something", "metadata.version", 14, safe, true, 95},
		{"the same by force", "metadata.version", 14, unsafe, true, 95},
		{"a kind that does not exist", "metadata.version", 19, 0, true, 95},
		{"a negative level", "metadata.version", -1, safe, true, 95},
		{"another feature", "kraft.version", 1, upgrade, true, 95},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newBench(t)
			request := kmsg.NewPtrUpdateFeaturesRequest()
			request.Version, request.ValidateOnly = 1, c.validateOnly
			update := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
			update.Feature, update.MaxVersionLevel, update.UpgradeType = c.feature, c.level, c.kind
			request.FeatureUpdates = append(request.FeatureUpdates, update)
			response := ask[*kmsg.UpdateFeaturesResponse](b, request)
			if response.ErrorCode != 0 || response.Results[0].ErrorCode != c.code || response.Results[0].Feature != c.feature {
				t.Errorf("%+v", response)
			}
		})
	}
}

func TestSettingsAuthorization(t *testing.T) {
	b := newBench(t, without("ALTER_CONFIGS CLUSTER kafka-cluster", "DESCRIBE_CONFIGS CLUSTER kafka-cluster", "ALTER CLUSTER kafka-cluster", "ALTER_CONFIGS TOPIC t"))
	b.topic("t", 1)
	for kind, code := range map[kmsg.ConfigResourceType]int16{ofTopic: 29, ofBroker: 31, ofMetrics: 31} {
		name := map[kmsg.ConfigResourceType]string{ofTopic: "t", ofBroker: "7", ofMetrics: "m"}[kind]
		if row := b.replace(replaceResource(kind, name)); row.ErrorCode != code {
			t.Errorf("type %d: error %d", kind, row.ErrorCode)
		}
	}
	if response := ask[*kmsg.ListConfigResourcesResponse](b, kmsg.NewPtrListConfigResourcesRequest()); response.ErrorCode != 31 {
		t.Errorf("subscriptions: error %d", response.ErrorCode)
	}
	if response := ask[*kmsg.UpdateFeaturesResponse](b, kmsg.NewPtrUpdateFeaturesRequest()); response.ErrorCode != 31 {
		t.Errorf("features: error %d", response.ErrorCode)
	}
}
