package ownership_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func TestOnlyALargeBrokerReusesItsSearchForTroubledPartitions(t *testing.T) {
	for _, c := range []struct {
		name       string
		partitions int32
		atOnce     int
	}{
		{"small", 3, 1},
		{"large", 501, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			planned(t, func(b *bench, p *plan) {
				topic := b.publish("events", c.partitions)
				for i := range c.partitions {
					p.assign(key(topic, i), true)
				}
				must.Succeed(b.t, write(b.t, b.led(topic, 0)))
				troubled := b.led(topic, 1)
				if found := b.Troubled(); len(found) > 0 {
					b.t.Fatalf("healthy partitions are troubled: %v", found)
				}

				builder := batch.NewBuilder()
				builder.Add(time.Now().AddDate(1, 0, 0).UnixMilli(), nil, []byte("from the future"))
				data, err := builder.Build()
				must.Succeed(b.t, err)
				ticket, err := troubled.Append(data, storage.AppendOptions{})
				must.Succeed(b.t, err)
				must.Succeed(b.t, ticket.WaitDurable(b.t.Context()))
				if found := b.Troubled(); len(found) != c.atOnce {
					b.t.Errorf("at once, the troubled partitions are %v, want %d", found, c.atOnce)
				}
				time.Sleep(time.Second)
				if found := b.Troubled(); len(found) != 1 || found[0].Partition != troubled {
					b.t.Errorf("a second later, the troubled partitions are %v", found)
				}
			})
		})
	}
}
