package observe

import (
	"cmp"
	"slices"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// tieredTopics sums the tiered partitions that this broker leads, by topic.
func (b *Broker) tieredTopics() map[string]adminapi.TierSizes {
	topics, sums := b.Catalog.Snapshot(), map[string]adminapi.TierSizes{}
	for _, led := range b.Partitions.Awake() {
		topic, known := topics.ByName(led.Topic)
		if sizes, tiered := adminapi.TierSizesOf(led.Partition, known && topic.Effective.Remote.Enabled); tiered {
			sums[led.Topic] = sums[led.Topic].Plus(sizes)
		}
	}
	return sums
}

func (b *Broker) reportTiering(r *health.Report) {
	if b.Config.RemoteStorage.URL == "" {
		return
	}
	state, checkErr := b.RemoteOwner.Status()
	r.RemoteStorage = string(state)
	if failures := b.tieringFailures(); checkErr == nil && len(failures) > 0 {
		r.RemoteStorageError = failures[0].Message
	} else if err := cmp.Or(checkErr, b.Engine.RemoteError()); err != nil {
		r.RemoteStorageError = err.Error()
	}
}

// tieringFailures names one failing partition for each topic. Engine.RemoteError would not do: any
// successful request clears it, and its text can name a topic that the client may not describe.
func (b *Broker) tieringFailures() (all findings) {
	for _, led := range b.Partitions.Troubled() {
		if err := led.Partition.RemoteError(); err != nil {
			cause := strings.ReplaceAll(err.Error(), "\n", "; ")
			all.topicf(declare.RemoteRequestsFailing, led.Topic, "tiered storage fails for partition %s-%d: %s", led.Topic, led.Index, cause)
		}
	}
	slices.SortFunc(all, func(a, b declare.Problem) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Message, b.Message))
	})
	all = slices.CompactFunc(all, func(a, b declare.Problem) bool { return a.Topic == b.Topic })
	return all[:min(len(all), maxListed)]
}

// tieringProblems reports a store that this broker cannot use, unless no topic needs it. With a
// usable store it reports the partitions that fail.
func (b *Broker) tieringProblems() findings {
	var reason string
	switch state, err := b.RemoteOwner.Status(); {
	case b.Config.RemoteStorage.URL == "":
		reason = "the broker was started without --remote-storage"
	case state != remoteowner.OK && err != nil:
		reason = err.Error()
	default:
		return b.tieringFailures()
	}
	if b.Catalog.Snapshot().Counts().Tiered == 0 {
		return nil
	}
	return findings{{Kind: declare.TieringStopped, Message: "tiered storage has stopped: " + reason}}
}

func (g *Gauges) observeTiering(o metric.Observer) {
	topics, waited := g.broker.tieredTopics(), map[string]int64{}
	for _, led := range g.broker.Partitions.Awake() {
		waited[led.Topic] = max(waited[led.Topic], int64(led.Partition.CopyAge().Seconds()))
	}
	for topic, sizes := range topics {
		of := attributes(attribute.String("topic", topic))
		o.ObserveInt64(g.remoteSize, sizes.RemoteBytes, of)
		o.ObserveInt64(g.copyLag, sizes.CopyLagBytes, of)
		o.ObserveInt64(g.copyAge, waited[topic], of)
	}
	if len(topics) > 0 {
		o.ObserveInt64(g.remoteOwner, oneIf(g.broker.RemoteOwner.OK()))
	}
}
