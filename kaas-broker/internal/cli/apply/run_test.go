package apply_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/apply"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// topic is a manifest with a spec in one line.
func topic(name, spec string) string {
	return "---\napiVersion: kaas.rs/v1alpha1\nkind: KafkaTopic\nmetadata: {name: " + name + "}\nspec: {" + spec + "}\n"
}

// run applies manifests and returns the output.
func run(t *testing.T, broker *brokertest.Broker, manifests string, dryRun bool) (output string, ok bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	result := apply.Run(ctx, apply.Options{
		Paths: []string{manifest.Input}, Input: strings.NewReader(manifests), Cluster: clientconfig.Cluster{Servers: broker.Bootstrap()}, DryRun: dryRun,
	})
	var out strings.Builder
	if err := result.Print(&out, &out); err != nil {
		t.Fatal(err)
	}
	return out.String(), result.OK()
}

// expect applies manifests and compares the output, without the widths of columns.
func expect(t *testing.T, broker *brokertest.Broker, manifests string, dryRun bool, want ...string) {
	t.Helper()
	output, _ := run(t, broker, manifests, dryRun)
	var lines []string
	for line := range strings.Lines(output) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	if got, want := strings.Join(lines, "\n"), strings.Join(want, "\n"); got != want {
		t.Errorf("told:\n%s\n\nwant:\n%s", got, want)
	}
}

func TestRunFollowsManifests(t *testing.T) {
	broker := brokertest.Start(t, brokertest.Config("num.partitions", "2"))
	first := topic("orders", "partitions: 3, config: {retentionMs: 1000, cleanup.policy: 'compact, delete', min.cleanable.dirty.ratio: 0.50}") + topic("payments", "")
	asked := []string{"partitions 3", "cleanup.policy compact, delete", "min.cleanable.dirty.ratio 0.50", "retention.ms 1000"}
	expect(t, broker, first, true, append(append([]string{"orders would be created"}, asked...), "payments would be created", "partitions 2", "dry run: nothing was changed")...)
	expect(t, broker, first, false, append(append([]string{"orders created"}, asked...), "payments created", "partitions 2")...)
	expect(t, broker, first, false, "orders unchanged", "payments unchanged")

	// A key that the manifest lacks goes back to the broker's default.
	second := topic("orders", "partitions: 4, replicas: 3, storage: {volumes: [default]}, config: {retention.ms: 2000, cleanup.policy: 'compact,delete'}")
	changes := []string{
		"partitions 3 → 4", "kaas.volumes default → default", "min.cleanable.dirty.ratio 0.5 → default", "retention.ms 1000 → 2000",
		"note replicas: 3 has no effect: the topic has 1, which apply does not change",
	}
	expect(t, broker, second, true, append(append([]string{"orders would be changed"}, changes...), "dry run: nothing was changed")...)
	expect(t, broker, second, false, append([]string{"orders changed"}, changes...)...)
	expect(t, broker, second, false, append([]string{"orders unchanged"}, changes[4:]...)...)
}

func TestRunKeepsThePauseOfARestore(t *testing.T) {
	broker := brokertest.Start(t)
	broker.CreateTopic("orders", 1, map[string]string{"kaas.cleanup.paused": "true"})
	expect(t, broker, topic("orders", ""), false, "orders unchanged",
		"note retention and compaction stay off; turn them on with: kaas topics alter --delete-config kaas.cleanup.paused orders")
	expect(t, broker, topic("orders", "config: {kaas.cleanup.paused: 'false'}"), false, "orders changed", "kaas.cleanup.paused true → false")
}

// What a broker refuses is reported for each topic, all at once, and nothing is changed for the
// others either.
func TestRunChangesNothingWhenATopicIsRefused(t *testing.T) {
	broker := brokertest.Start(t)
	broker.CreateTopic("orders", 3, nil)
	output, ok := run(t, broker, topic("orders", "partitions: 2, config: {retention.ms: soon}")+topic("payments", "config: {retention.hurs: 1}")+topic("good", ""), false)
	if ok {
		t.Error("it says that all is well")
	}
	for _, part := range []string{
		"the topic has 3 partitions and the manifest 2: they can only grow; write partitions: 3 or more",
		"Invalid value soon for configuration retention.ms",
		"retention.hurs",
		"failed, see standard input:2, document 1",
		"good              would be created",
		"\nnothing was changed\n",
	} {
		if !strings.Contains(output, part) {
			t.Errorf("%q is not in:\n%s", part, output)
		}
	}
	expect(t, broker, topic("good", ""), true, "good would be created", "partitions 1", "dry run: nothing was changed")
}

func TestRunAgainFinishesWhatHasFailed(t *testing.T) {
	const createPartitions = 37
	broker := brokertest.Start(t)
	broker.CreateTopic("orders", 1, nil)
	manifests := topic("orders", "partitions: 2, config: {retention.ms: 1000}")
	broker.Intercept(createPartitions, 1, brokertest.Delay(0)) // the broker's look at the change
	broker.Intercept(createPartitions, 1, brokertest.Fail(kerr.KafkaStorageError.Code))
	output, ok := run(t, broker, manifests, false)
	if ok || !strings.Contains(output, "KAFKA_STORAGE_ERROR") || !strings.Contains(output, "not everything was changed") {
		t.Errorf("told:\n%s", output)
	}
	expect(t, broker, manifests, false, "orders changed", "partitions 1 → 2")
}

func TestRunWithoutCluster(t *testing.T) {
	broker := brokertest.Start(t)
	broker.Stop()
	output, ok := run(t, broker, topic("orders", ""), false)
	if ok || !strings.Contains(output, "cannot ask the Kafka at "+broker.Addr()) {
		t.Errorf("told:\n%s", output)
	}
}

func TestUnits(t *testing.T) {
	broker := brokertest.Start(t)
	if output, ok := run(t, broker, topic("orders", "config: {retentionMs: 1GiB}"), false); ok || !strings.Contains(output, "such as 7d") {
		t.Errorf("a size as a duration:\n%s", output)
	}
	if output, ok := run(t, broker, topic("orders", "config: {retention.ms: 1d}"), false); !ok || !strings.Contains(output, "86400000") {
		t.Errorf("a day:\n%s", output)
	}
	if output, ok := run(t, broker, topic("orders", "config: {retention.ms: 24h}"), false); !ok || !strings.Contains(output, "unchanged") {
		t.Errorf("the same duration:\n%s", output)
	}
}
