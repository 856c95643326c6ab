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
	compareLive(t, "KAAS_HEARTBEAT_SEEDS", kafka43, consumerSettings(), func(talk *Talk, first uint64, count int) {
		talk.Coordinated("random")
		talk.compareSeeds(talk.randomTopics(), first, count)
	})
}

// TestRandomSharesLive does the same with KAAS_SHARE_SEEDS sequences of a share group.
func TestRandomSharesLive(t *testing.T) {
	compareLive(t, "KAAS_SHARE_SEEDS", kafka43, shareSettings(), (*Talk).shareSequences)
}

// TestRandomStreamsLive does the same with KAAS_STREAMS_SEEDS sequences of a streams group.
func TestRandomStreamsLive(t *testing.T) {
	compareLive(t, "KAAS_STREAMS_SEEDS", kafka44, streamsSettings(), (*Talk).streamsSequences)
}

func compareLive(t *testing.T, variable, version string, own map[string]string, send func(talk *Talk, first uint64, count int)) {
	harness.NeedKaas(t)
	text := os.Getenv(variable)
	if text == "" {
		t.Skipf("starts Apache Kafka: set %s to the number of sequences", variable)
	}
	count, err := strconv.Atoi(text)
	if err != nil || count < 1 {
		t.Fatalf("%s=%q is not a positive number", variable, text)
	}
	first := harness.Seed(t)
	script := Script{Run: func(talk *Talk) { send(talk, first, count) }}
	overrides := settings()
	maps.Copy(overrides, own)
	overrides["log.flush.interval.messages"] = "1000000"
	t.Setenv("KAFKA_VERSION", version)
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
