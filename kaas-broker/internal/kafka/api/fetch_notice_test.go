package api_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestFailoverNotices(t *testing.T) {
	for name, test := range map[string]struct {
		software, version   string
		noSession, disabled bool
		want                error
	}{
		"franz-go":                   {software: "kgo", want: kerr.LeaderNotAvailable},
		"franz-go without a session": {software: "kgo", noSession: true},
		"Java":                       {software: "apache-kafka-java", version: "4.4.0", want: kerr.ReplicaNotAvailable},
		"librdkafka":                 {software: "librdkafka", version: "2.11.1", noSession: true, want: kerr.ReplicaNotAvailable},
		"old librdkafka":             {software: "librdkafka", version: "2.11.0"},
		"librdkafka, odd version":    {software: "librdkafka", version: "main"},
		"Go binding":                 {software: "confluent-kafka-go", version: "3.0.0-RC1", want: kerr.ReplicaNotAvailable},
		"Python":                     {software: "confluent-kafka-python", version: "2.3.0-rdkafka-2.16.0", want: kerr.ReplicaNotAvailable},
		"Python, old librdkafka":     {software: "confluent-kafka-python", version: "2.16.0-rdkafka-2.3.0"},
		"unknown library":            {software: "sarama", version: "3.0.0"},
		"JavaScript":                 {software: "confluent-kafka-javascript", version: "1.11.1-librdkafka-2.16.1", want: kerr.ReplicaNotAvailable},
		"Karafka":                    {software: "karafka", version: "v2.5.2-rdkafka-ruby-v0.23.1-librdkafka-v2.12.1", want: kerr.ReplicaNotAvailable},
		"Karafka, old librdkafka":    {software: "karafka", version: "v2.12.0-rdkafka-ruby-v3.0.0-librdkafka-v2.8.0"},
		"switched off":               {software: "kgo", disabled: true},
	} {
		t.Run(name, func(t *testing.T) {
			brokers := newCluster()
			b := newBench(t, brokers.use, func(s *setup) { s.config.Fetch.NoFailoverNotices = test.disabled })
			failed := &failures{fences: 1}
			b.handlers.Failures = failed
			b.conn.SetClientSoftware(test.software, test.version)
			c := newSessionConsumer(b, b.topic("t", 10))
			c.offsets[9] = 100 // this partition's own error must reach the client
			expect := func(when string, want error) {
				t.Helper()
				if test.noSession {
					c.epoch = -1
				}
				var got []error
				for _, row := range c.poll(0) {
					if row.ErrorCode != 0 {
						got = append(got, kerr.ErrorForCode(row.ErrorCode))
					}
				}
				all := slices.DeleteFunc([]error{want, kerr.OffsetOutOfRange}, func(err error) bool { return err == nil })
				if len(got) != len(all) || slices.ContainsFunc(all, func(err error) bool { return !slices.Contains(got, err) }) {
					t.Errorf("%s: got %v, want %v", when, got, all)
				}
			}
			expect("at first", nil)
			expect("before the failure", nil)
			failed.fences++
			b.write("t", 8, "a")
			expect("after the failure", test.want)
			expect("after the notice", nil)
			if c.offsets[8] != 1 {
				t.Error("the record was not delivered")
			}
		})
	}
}
