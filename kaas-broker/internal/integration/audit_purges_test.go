package integration_test

import (
	"testing"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
)

func TestAuditLogCanOmitThePurgesOfStreams(t *testing.T) {
	for _, args := range [][]string{nil, {"--override", "kaas.audit.streams.purges.enable=false"}} {
		lines, ctx := make(auditLines, 100), within(t)
		b := open(t, broker.Options{Logger: zerolog.New(lines), Config: load(t, append(args, "--health-addr", "off", "--listeners", "PLAINTEXT://127.0.0.1:0")...)})
		serve(t, b)
		for _, purge := range []struct {
			client, topic string
			offset        int64
			routine       bool
		}{
			{"app-1-admin", "app-counts-repartition", 0, true},
			{"app-1-admin", "app-join-subscription-response-topic", 0, true},
			{"app-1-admin", "app-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic", 0, true},
			{"app-1-admin", "app-failing-repartition", 7, false},
			{"app-1-admin", "app-repartition-changelog", 0, false},
			{"adminclient-1", "app-sums-repartition", 0, false},
		} {
			if err := b.CreateTopic(ctx, purge.topic, 1, nil); err != nil {
				t.Fatal(err)
			}
			var offsets kadm.Offsets
			offsets.AddOffset(purge.topic, 0, purge.offset, -1)
			if _, err := kadm.NewClient(newClient(t, b, kgo.ClientID(purge.client))).DeleteRecords(ctx, offsets); err != nil {
				t.Fatal(err)
			}
			if args == nil || !purge.routine {
				lines.expect(t, "User:ANONYMOUS 127.0.0.1 "+purge.client+" DeleteRecords TOPIC:"+purge.topic)
			}
		}
	}
}
