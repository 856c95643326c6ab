package transcripts

import (
	"maps"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// TestRandomHeartbeatsLive sends KAAS_HEARTBEAT_SEEDS random sequences, from KAAS_SEED on, to a
// running Apache Kafka and to kaas, and reports the first difference of each.
func TestRandomHeartbeatsLive(t *testing.T) {
	harness.NeedKaas(t)
	text := os.Getenv("KAAS_HEARTBEAT_SEEDS")
	if text == "" {
		t.Skip("starts Apache Kafka: set KAAS_HEARTBEAT_SEEDS to the number of sequences")
	}
	count, err := strconv.Atoi(text)
	if err != nil || count < 1 {
		t.Fatalf("KAAS_HEARTBEAT_SEEDS=%q is not a positive number", text)
	}
	first := harness.Seed(t)
	script := Script{Run: func(talk *Talk) {
		talk.Coordinated("random")
		talk.compareSeeds(talk.randomTopics(), first, count)
	}}
	overrides := settings()
	maps.Copy(overrides, consumerSettings("log.flush.interval.messages=1000000"))
	t.Setenv("KAFKA_VERSION", kafka43)
	kafka := converse(t, script, harness.StartApache(t, harness.Options{Mode: harness.Single, Overrides: overrides}))
	kaas := converse(t, script, harness.Start(t, harness.Options{Mode: harness.Dev, Overrides: overrides}))
	steps := 0
	for i, want := range kafka {
		steps += len(want.Lines) - 1
		var history strings.Builder
		for j, line := range want.Lines {
			if got := kaas[i].Lines[j]; !sameLine(line, got) {
				t.Errorf("%s:%s\nkafka: %s\nkaas:  %s", want.Name, &history, line, got)
				break
			}
			history.WriteString("\n" + line.String())
		}
	}
	t.Logf("compared %d steps of %d sequences", steps, len(kafka))
}
