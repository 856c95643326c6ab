package kafka44

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestJavaShareConsumerCausesLetters(t *testing.T) {
	testtier.Change(t)
	s := connect(t, harness.Start(t, harness.Options{KafkaVersion: harness.Java44, Decodes: []string{"dead-letter"}}).Bootstrap())
	s.create("jobs", 1, nil)
	s.create("dlq.jobs", 1, takesLetters)
	s.configure("workers", append(withLetters, "share.delivery.count.limit=2")...)
	s.produce("ACCEPT", "REJECT", "RELEASE")
	harness.JavaSource(t, harness.Java44, "testdata/Worker.java", s.address, "4").Run(t)
	s.expectLetters("REJECT jobs 0 1 workers 1 Offset rejected by client.", "RELEASE jobs 0 2 workers 2 Offset delivery count exceeded the threshold.")
}

func TestKafkasFormatterDecodesTheOffsetsTopic(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	s := connect(t, harness.Start(t, harness.Options{Overrides: map[string]string{"kaas.offsets.topic.enable": "true"}, Decodes: []string{"compaction"}}).Bootstrap())
	s.create("output", 1, nil)
	committer := harness.JavaSource(t, harness.Java44, "testdata/Committer.java", s.address)
	committer.Input = "7\n"
	committer.Run(t)
	output := harness.Command{Program: filepath.Join(harness.ShellTools(t, harness.Java44), "kafka-console-consumer.sh"), Arguments: []string{
		"--bootstrap-server", s.address, "--topic", "__consumer_offsets", "--partition", "1", "--offset", "earliest", "--max-messages", "1",
		"--formatter", "org.apache.kafka.tools.consumer.OffsetsMessageFormatter",
	}}.Run(t)
	for _, want := range []string{`{"group":"billing","topic":"output","partition":0}`, `"version":3`, `"offset":7,"leaderEpoch":-1,"metadata":"note"`} {
		if !strings.Contains(output, want) {
			t.Errorf("%s lacks %s", output, want)
		}
	}
}
