package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/drill"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// runDrill runs kaas drill. Its fault commands leave the work to the test, which owns the brokers.
func runDrill(t *testing.T, program string, c *harness.Cluster, faults ...func(victim *harness.Broker)) (report drill.Report) {
	t.Helper()
	dir := t.TempDir()
	arguments := []string{"drill", "-b", c.Bootstrap(), "-o", "json", "--timeout", waitTimeout.String()}
	for i := range faults {
		arguments = append(arguments, "--fault", fmt.Sprintf(`echo %d $BROKER >next; mv next request; while [ -e request ]; do sleep 0.1; done`, i))
	}
	var output strings.Builder
	p := harness.Launch(t, harness.Command{Program: program, Arguments: arguments, Dir: dir}, func(line string) { output.WriteString(line) })
	request := filepath.Join(dir, "request")
	for ; !p.Left(); time.Sleep(again) { // the drill bounds each of its waits
		if text, err := os.ReadFile(request); err == nil {
			var fault, id int
			_, err := fmt.Sscan(string(text), &fault, &id)
			must.Succeed(t, err)
			faults[fault](c.Brokers[max(id-1, 0)]) // the only broker of Apache Kafka is 0
			must.Succeed(t, os.Remove(request))
		}
	}
	must.Succeed(t, json.Unmarshal([]byte(output.String()), &report))
	t.Logf("%s%+v", p.Errors(), report)
	return report
}

func requirePassed(t *testing.T, report drill.Report, rounds int) {
	t.Helper()
	controllerFailed := slices.ContainsFunc(report.Rounds, func(r drill.Round) bool { return r.Controller })
	empty := slices.ContainsFunc(report.Rounds, func(r drill.Round) bool { return r.Moved == 0 || r.Acknowledged == 0 || !r.Checked })
	if report.Verdict != drill.Passed || len(report.Rounds) < rounds || !controllerFailed || empty {
		t.Errorf("want %d rounds that pass, one of them with the active controller", rounds)
	}
}

func requireLoss(t *testing.T, report drill.Report) {
	t.Helper()
	lost := slices.ContainsFunc(report.Rounds, func(r drill.Round) bool { return r.Lost+r.Damaged > 0 })
	if report.Verdict != drill.Failed || !lost {
		t.Error("the drill has found no loss")
	}
}

// untilReplaced returns a fault that lasts until the other brokers have taken over.
func untilReplaced(t *testing.T, c *harness.Cluster, begin, end func(*harness.Broker, testing.TB)) func(*harness.Broker) {
	return func(victim *harness.Broker) {
		begin(victim, t)
		c.Settle(t)
		end(victim, t)
	}
}

func TestDrillPassesKillsAndFreezes(t *testing.T) {
	testtier.Nightly(t)
	c := harness.StartCluster(t, 3, harness.Options{})
	requirePassed(t, runDrill(t, harness.Binary(t), c,
		untilReplaced(t, c, (*harness.Broker).Kill, (*harness.Broker).Resume),
		untilReplaced(t, c, (*harness.Broker).Freeze, (*harness.Broker).Thaw)), 6)
}

// The storage loses power, and returns without the last writes, although it has reported them as synced.
func TestDrillFailsOnStorageThatDropsSyncedWrites(t *testing.T) {
	testtier.Change(t)
	dir, durable := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "durable")
	must.Succeed(t, os.Mkdir(dir, 0o750))
	c := harness.StartCluster(t, 1, harness.Options{Dir: dir})
	requireLoss(t, runDrill(t, harness.Binary(t), c, func(b *harness.Broker) {
		topic := drillTopic(t, c)
		b.Freeze(t)
		harness.Eventually(t, waitTimeout, func() error { // a call may still be running
			must.Succeed(t, os.RemoveAll(durable))
			if result := (harness.Command{Program: "cp", Arguments: []string{"-a", dir, durable}}).Try(t); result.Status != 0 {
				return fmt.Errorf("cp: %s", result.Errors)
			}
			return nil
		})
		b.Thaw(t)
		// The drill has a few records in flight, so it was told of most of these.
		fromEnd := kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtEnd()}})
		reader := connect(t, c.Bootstrap(), fromEnd)
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		defer cancel()
		for count := 0; count < 50; count += reader.PollFetches(ctx).NumRecords() {
			must.Succeed(t, ctx.Err())
		}
		b.Kill(t)
		must.Succeed(t, os.RemoveAll(dir))
		must.Succeed(t, os.Rename(durable, dir))
		b.Resume(t)
	}))
}

// After its restart the broker has no records in memory, so only the drill's reads find the damage.
func TestDrillFailsOnStorageThatChangesRecords(t *testing.T) {
	testtier.Nightly(t)
	dir := t.TempDir()
	c := harness.StartCluster(t, 1, harness.Options{Dir: dir})
	report := runDrill(t, harness.Binary(t), c, func(b *harness.Broker) {
		b.Stop(t)
		const command = `find "$0" -path '*/kaas-drill-*' -name '00000000000000000000.*.log' -size +0 | while read -r log; do
			printf XXXX | dd of="$log" bs=1 seek=70 conv=notrunc status=none; done`
		harness.Command{Program: "sh", Arguments: []string{"-c", command, dir}}.Run(t)
		b.Resume(t)
	})
	requireLoss(t, report)
	if strings.Contains(report.Error, "gave up") {
		t.Error("the drill has waited for records that a broker reports as damaged")
	}
}

func drillTopic(t *testing.T, c *harness.Cluster) string {
	t.Helper()
	listed := harness.Command{Program: harness.Binary(t), Arguments: []string{"topics", "-b", c.Bootstrap()}}.Run(t)
	return regexp.MustCompile(drill.Prefix + `\S+`).FindString(listed)
}

func TestDrillAgainstApacheKafka(t *testing.T) {
	testtier.Nightly(t)
	c := &harness.Cluster{Brokers: []*harness.Broker{harness.StartApache(t, harness.Options{KafkaVersion: "4.4.0"})}}
	requirePassed(t, runDrill(t, harness.Binary(t), c, func(b *harness.Broker) {
		b.Kill(t)
		b.Resume(t)
	}), 1)
}

func TestDrillOnNFS(t *testing.T) {
	c := harness.FindRig(t).StartCluster(t, 2, harness.Options{})
	requirePassed(t, runDrill(t, harness.Binary(t), c,
		untilReplaced(t, c, (*harness.Broker).Pause, (*harness.Broker).Unpause),
		untilReplaced(t, c, (*harness.Broker).Kill, (*harness.Broker).Resume)), 4)
}

// A directory delegation hides from a paused leader of v0.0.9 that its claim is gone.
func TestDrillFindsTheLossOfAnOldReleaseOnNFS(t *testing.T) {
	const v009 = harness.Release("f68e59d068ae60fb725eb9152dd7851b84aba744")
	delegatingRig(t)
	program := harness.Binary(t)
	t.Setenv("KAAS_BIN", v009.Binary(t))
	c := harness.FindRig(t).StartCluster(t, 2, harness.Options{})
	pause := untilReplaced(t, c, (*harness.Broker).Pause, (*harness.Broker).Unpause)
	requireLoss(t, runDrill(t, program, c, pause, pause, pause))
}

func TestCanary(t *testing.T) {
	testtier.Change(t)
	c, address := harness.StartCluster(t, 1, harness.Options{}), harness.FreeAddress(t)
	arguments := []string{"drill", "--forever", "--metrics-addr", address, "-b", c.Bootstrap()}
	canary := harness.Launch(t, harness.Command{Program: harness.Binary(t), Arguments: arguments}, nil)
	const available = `kaas_drill_available\{.*volume="default".*\} `
	awaitMetrics(t, address, available+"1", `kaas_drill_violations_total\{.*kind="lost".*\} 0`, `kaas_drill_stall_seconds\{.*operation="check"`,
		`kaas_drill_latency_seconds_count\{.*operation="produce"`, `kaas_drill_latency_seconds_count\{.*operation="consume"`)
	if !testtier.Short() {
		c.Brokers[0].Kill(t)
		awaitMetrics(t, address, available+"0")
		c.Brokers[0].Resume(t)
		awaitMetrics(t, address, available+"1", `kaas_drill_violations_total\{.*kind="lost".*\} 0`)
	}
	// Records that are deleted behind its back are a loss to the canary.
	harness.Command{Program: harness.Binary(t), Arguments: []string{"topics", "delete-records", drillTopic(t, c), "--before", "end", "-b", c.Bootstrap()}}.Run(t)
	awaitMetrics(t, address, `kaas_drill_violations_total\{.*kind="lost".*\} [1-9]`)
	canary.Terminate(t, waitTimeout)
	if topic := drillTopic(t, c); topic != "" {
		t.Errorf("%s is left", topic)
	}
}

func awaitMetrics(t *testing.T, address string, patterns ...string) {
	t.Helper()
	harness.Eventually(t, waitTimeout, func() error {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/metrics", http.NoBody)
		must.Succeed(t, err)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		metrics, err := io.ReadAll(response.Body)
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).Match(metrics) {
				return fmt.Errorf("no %s in\n%s", pattern, metrics)
			}
		}
		return err
	})
}
