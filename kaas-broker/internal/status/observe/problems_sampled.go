package observe

import (
	"context"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const sampleInterval = 10 * time.Second

// The default thresholds of the alert rules.
const (
	hungTransaction = time.Hour
	maxCopyLag      = 256 << 20 // bytes for each partition
	maxMirrorLag    = 5 * time.Minute
)

// Sample looks for the problems that need a busy lock or a listing, until ctx ends.
// FindProblems lists the last result, so /healthz waits for none of these.
func (b *Broker) Sample(ctx context.Context) {
	var tracking sync.WaitGroup
	defer tracking.Wait()
	tracking.Go(func() { b.recordEnds.Run(ctx, b.monitoredPartitions) })
	s := sampler{Broker: b, listing: make(chan struct{}, 1)}
	for retry.Sleep(ctx, sampleInterval) == nil {
		f := append(b.laggingUploads(), b.coordinatorProblems()...)
		if b.Groups.OldestTransaction() > hungTransaction {
			f.addf(declare.TransactionHanging, `a transaction has been open for over an hour. Run "kaas transactions list --open" to find it.`)
		}
		b.sampled.Store(&f)
		s.sampleSnapshots(ctx)
	}
}

// monitoredPartitions is empty until the metrics are read for the first time.
func (b *Broker) monitoredPartitions() (all []*storage.Partition) {
	if b.Scraped.Load() != nil {
		for _, led := range b.Partitions.Leading() {
			all = append(all, led.Partition)
		}
	}
	return all
}

type sampler struct {
	*Broker
	listing chan struct{} // a listing that hangs keeps it
}

func (b *Broker) laggingUploads() (f findings) {
	if b.Catalog.Snapshot().Counts().Tiered == 0 {
		return nil
	}
	led := map[string]int64{}
	for _, p := range b.Partitions.Awake() { // includes all that are tiered
		led[p.Topic]++
	}
	for topic, sizes := range b.tieredTopics() {
		if sizes.CopyLagBytes > maxCopyLag*max(led[topic], 1) {
			f.topicf(declare.TieringBehind, topic, "the partitions of topic %s have over %d MiB to upload on average", topic, maxCopyLag>>20)
		}
	}
	return f.abridged()
}
