package clients

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// watched is a broker with rules on which the group billing is three records behind in the topic
// orders. The user ada may look at everything, and do nothing.
func startWatched(t *testing.T) guarded {
	t.Helper()
	broker := startGuarded(t, map[string]string{
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users":           "User:ANONYMOUS", // on the other listener
	})
	const watcher, anything = "User:" + user, "*"
	allow(t, broker.Bootstrap(),
		rule{watcher, kmsg.ACLResourceTypeCluster, "kafka-cluster", kmsg.ACLOperationDescribe},
		rule{watcher, kmsg.ACLResourceTypeCluster, "kafka-cluster", kmsg.ACLOperationDescribeConfigs},
		rule{watcher, kmsg.ACLResourceTypeTopic, anything, kmsg.ACLOperationDescribe},
		rule{watcher, kmsg.ACLResourceTypeTopic, anything, kmsg.ACLOperationDescribeConfigs},
		rule{watcher, kmsg.ACLResourceTypeGroup, anything, kmsg.ACLOperationDescribe},
		rule{"User:shop", kmsg.ACLResourceTypeTopic, "orders", kmsg.ACLOperationWrite},
	)
	createTopic(t, broker.Bootstrap(), "orders", 2, "retention.ms", "86400000")
	franzProduce(t, broker.Bootstrap(), "orders", numbered("shop", 10))
	member := newFranz(t, broker.Bootstrap(), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	var read []*kgo.Record
	for len(read) < 10 {
		fetches := member.PollFetches(t.Context())
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		read = append(read, fetches.Records()...)
	}
	if err := member.CommitRecords(t.Context(), read[6]); err != nil {
		t.Fatal(err)
	}
	return broker
}

type rule struct {
	principal string
	of        kmsg.ACLResourceType
	name      string
	operation kmsg.ACLOperation
}

func allow(t *testing.T, address string, rules ...rule) {
	t.Helper()
	request := kmsg.NewPtrCreateACLsRequest()
	for _, r := range rules {
		row := kmsg.NewCreateACLsRequestCreation()
		row.Principal, row.ResourceType, row.ResourceName, row.Operation = r.principal, r.of, r.name, r.operation
		row.ResourcePatternType, row.PermissionType, row.Host = kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLPermissionTypeAllow, "*"
		request.Creations = append(request.Creations, row)
	}
	response, err := request.RequestWith(t.Context(), newFranz(t, address))
	if err != nil {
		t.Fatal(err)
	}
	for i, result := range response.Results {
		if err := kerr.ErrorForCode(result.ErrorCode); err != nil {
			t.Fatalf("allow %v: %v", rules[i], err)
		}
	}
}

// The OpenTelemetry Collector measures topics, groups, lag and settings.
func TestCollector(t *testing.T) {
	testtier.Nightly(t)
	program := harness.Suite(t, "collector")
	broker := startWatched(t)
	enabled := map[string]any{"enabled": true}
	settings, err := json.Marshal(map[string]any{
		"brokers": []string{broker.address}, "scrapers": []string{"brokers", "topics", "consumers"}, "collection_interval": "1s", "initial_delay": "1ms",
		"tls":  map[string]any{"ca_file": broker.trusted},
		"auth": map[string]any{"sasl": map[string]any{"mechanism": scramSHA512, "username": user, "password": password}},
		"metrics": map[string]any{
			"kafka.broker.log_retention_period": enabled, "kafka.topic.log_retention_period": enabled, "kafka.topic.min_insync_replicas": enabled,
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "collector.json")
	writeFile(t, file, string(settings))
	lines := make(chan string, 100)
	collector := harness.Launch(t, harness.Command{Program: program, Arguments: []string{file}}, func(line string) {
		select {
		case lines <- line:
		default: // the test has seen enough
		}
	})
	missing := map[string]bool{
		"kafka.brokers 1": true,
		"kafka.broker.log_retention_period broker=0 604800":                    true,
		"kafka.topic.partitions topic=orders 2":                                true,
		"kafka.topic.log_retention_period topic=orders 86400":                  true,
		"kafka.topic.min_insync_replicas topic=orders 1":                       true,
		"kafka.partition.current_offset partition=0 topic=orders 10":           true,
		"kafka.consumer_group.members group=billing 1":                         true,
		"kafka.consumer_group.offset group=billing partition=0 topic=orders 7": true,
		"kafka.consumer_group.lag group=billing partition=0 topic=orders 3":    true,
		"kafka.consumer_group.lag_sum group=billing topic=orders 3":            true,
	}
	seen := map[string]bool{}
	timeout := time.After(time.Minute)
	for len(missing) > 0 {
		select {
		case line := <-lines:
			for _, point := range points(t, line) {
				delete(missing, point)
				seen[point] = true
			}
		case <-timeout:
			t.Fatalf("not measured: %q\nmeasured: %q", slices.Sorted(maps.Keys(missing)), slices.Sorted(maps.Keys(seen)))
		}
	}
	if log := collector.Errors(); strings.Contains(log, `"level":"error"`) || strings.Contains(log, `"level":"warn"`) {
		t.Errorf("the collector complains:\n%s", log)
	}
}

// points are the numbers in OTLP's JSON, each as its name, attributes and value.
func points(t *testing.T, line string) []string {
	t.Helper()
	type series struct {
		DataPoints []struct {
			AsInt      string
			AsDouble   float64
			Attributes []struct {
				Key   string
				Value struct{ StringValue, IntValue string }
			}
		}
	}
	var batch struct {
		ResourceMetrics []struct {
			ScopeMetrics []struct {
				Metrics []struct {
					Name       string
					Gauge, Sum series
				}
			}
		}
	}
	if err := json.Unmarshal([]byte(line), &batch); err != nil {
		t.Fatalf("the collector wrote %.200q: %v", line, err)
	}
	var all []string
	for _, resource := range batch.ResourceMetrics {
		for _, scope := range resource.ScopeMetrics {
			for _, metric := range scope.Metrics {
				for _, point := range append(metric.Gauge.DataPoints, metric.Sum.DataPoints...) {
					var attributes []string
					for _, a := range point.Attributes {
						attributes = append(attributes, " "+a.Key+"="+a.Value.StringValue+a.Value.IntValue)
					}
					slices.Sort(attributes)
					value := point.AsInt
					if value == "" {
						value = strconv.FormatFloat(point.AsDouble, 'g', -1, 64)
					}
					all = append(all, fmt.Sprintf("%s%s %s", metric.Name, strings.Join(attributes, ""), value))
				}
			}
		}
	}
	return all
}

// The program that comes with kafka-python shows all that an administrator looks at.
func TestKafkaPythonShowsTheCluster(t *testing.T) {
	testtier.Nightly(t)
	interpreter := harness.Suite(t, "python-admin/bin/python")
	broker := startWatched(t)
	for arguments, shown := range map[string][]string{
		"cluster describe":                         {strings.TrimPrefix(broker.address, "127.0.0.1:")},
		"cluster describe-log-dirs":                {"orders"},
		"topics list":                              {"orders"},
		"topics describe -t orders":                {"orders", `"partition_index": 1`},
		"groups list":                              {"billing"},
		"groups describe -g billing":               {"Stable"},
		"groups list-offsets -g billing":           {`"offset": 7`, `"lag": 3`},
		"acls describe":                            {"principal=User:shop, resource=<ResourcePattern type=TOPIC, name=orders, pattern=LITERAL>, operation=WRITE, type=ALLOW", "User:ada"},
		"configs describe -r topic -n orders":      {"retention.ms", "86400000"},
		"configs describe -r broker -n 0 --static": {"authorizer.class.name"},
		"users describe-scram-credentials":         {user},
		"transactions list":                        {"[]"},
	} {
		t.Run(arguments, func(t *testing.T) {
			command := harness.Command{
				Program: interpreter,
				Arguments: append([]string{
					"-m", "kafka.admin", "-b", broker.address, "-S", "SASL_SSL", "-M", scramSHA512, "-U", user, "-P", password,
					"-C", "ssl_cafile=" + broker.trusted, "-l", "WARNING", "--format", "json",
				}, strings.Fields(arguments)...),
			}
			result := command.Try(t)
			// On a busy machine the client warns of its own speed.
			slow := regexp.MustCompile(`(?m)^WARNING:kafka\.net\.selector:Task .* It is blocking the event loop.*\n?`)
			if result.Status != 0 || slow.ReplaceAllString(result.Errors, "") != "" {
				t.Fatalf("status %d\n%s\n%s", result.Status, result.Output, result.Errors)
			}
			for _, words := range shown {
				if !strings.Contains(result.Output, words) {
					t.Errorf("no %q in\n%s", words, result.Output)
				}
			}
		})
	}
}

// Kaskade, a user interface for terminals, shows topics, settings, groups and lag.
func TestKaskade(t *testing.T) {
	testtier.Nightly(t)
	command := python("kaskade_admin.py")(t)
	broker := startWatched(t)
	command.Arguments = append(command.Arguments,
		"bootstrap.servers="+broker.address, "security.protocol=SASL_SSL", "ssl.ca.location="+broker.trusted,
		"sasl.mechanism="+scramSHA512, "sasl.username="+user, "sasl.password="+password)
	result := command.Try(t)
	if result.Status != 0 || result.Errors != "" {
		t.Fatalf("status %d\n%s\n%s", result.Status, result.Output, result.Errors)
	}
	for _, row := range []string{
		"topics-table | orders | 2 | 1 | 1 | 1 | 1 | ≈10 | ≈3\n", // partitions, replicas, in sync, groups, members, records, lag
		"configurations-table | retention.ms | 86400000\n",
		"groups-table | billing | ",
		"group-offsets-table | billing | 0 | 7 | 10 | 3\n", // partition, committed, end, lag
		"group-members-table | billing | ",
	} {
		if !strings.Contains(result.Output, row) {
			t.Errorf("no %q in\n%s", row, result.Output)
		}
	}
}
