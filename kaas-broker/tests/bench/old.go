package main

import (
	"cmp"
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/oldcluster"
)

// Contestants that differ from kaas in the age of their cluster.
const (
	nameKaasYoung   = "kaas-young"
	nameKaasTenfold = "kaas-10x"
)

// oldCluster describes the cluster of a contestant's applications. A scale of 0 means a new one.
func (f *flags) oldCluster(contestant string, topics []string, partitions int) oldcluster.Spec {
	spec := oldcluster.Spec{Seed: 1, Scale: f.scale, Topics: topics, Partitions: min(partitions, partitionsEach(len(topics)))}
	switch contestant {
	case nameKaasYoung:
		spec.Scale = 0
	case nameKaasTenfold:
		spec.Scale *= 10
	case nameKafkaCache, nameKafkaFsync, nameKafkaCluster:
		if f.halfKafka {
			spec.Scale /= 2
		}
	}
	return spec
}

// startOld starts the brokers with the topics of spec. dataDir is that of kaas.
func (r *benchmark) startOld(ctx context.Context, c *cluster, dataDir string, spec oldcluster.Spec) error {
	if _, isKaas := c.brokers[0].launcher.(kaasLauncher); isKaas && spec.Scale > 0 {
		if err := r.writeOld(ctx, dataDir, spec); err != nil {
			return err
		}
		if err := c.start(ctx); err != nil {
			return err
		}
		return c.awaitBalance(ctx, spec.Topics)
	}
	if err := c.start(ctx); err != nil {
		return err
	}
	if err := c.createTopics(ctx, spec.Topics, spec.Partitions); err != nil || spec.Scale == 0 {
		return err
	}
	r.sayf("  produce the old segments")
	return c.produceSegments(ctx, spec)
}

func (r *benchmark) writeOld(ctx context.Context, dir string, spec oldcluster.Spec) error {
	began := time.Now()
	err := oldcluster.Write(ctx, dir, spec)
	if err == nil {
		r.sayf("  wrote an old cluster of scale %g in %.1f s", spec.Scale, time.Since(began).Seconds())
	}
	return err
}

// awaitBalance waits until the first broker to start has given the others their partitions.
func (c *cluster) awaitBalance(ctx context.Context, topics []string) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		leaders, _ := c.leaders(c.brokers[0], topics) // none after an error
		led := map[int]int{}
		for _, node := range leaders {
			led[node]++
		}
		if min(led[1], led[2], led[3]) >= max(1, len(leaders)/clusterSize) {
			return c.whole(ctx, topics)
		}
		if err := sleep(ctx, trafficRetry); err != nil {
			return fmt.Errorf("partitions by leader %v: %w", led, err)
		}
	}
}

// produceSegments gives Apache Kafka as many segments as spec has, of one record each.
func (c *cluster) produceSegments(ctx context.Context, spec oldcluster.Spec) error {
	if err := checkOpenFiles(spec); err != nil {
		return err
	}
	client, err := kgo.NewClient(append(producerOptions(c.brokers[0].address, true, bulkLinger), kgo.MetadataMinAge(trafficRetry))...)
	if err != nil {
		return err
	}
	defer client.Close()
	// A record that is an hour newer than its segment starts the next one.
	settings := []kadm.AlterConfig{{Name: "retention.ms", Value: new("-1")}, {Name: "segment.ms", Value: new("3500000")}}
	altered, err := kadm.NewClient(client).AlterTopicConfigs(ctx, settings, spec.Topics...)
	for _, topic := range altered {
		err = cmp.Or(err, topic.Err)
	}
	err = cmp.Or(err, sleep(ctx, 2*time.Second)) // the brokers apply settings after the response
	for age := spec.Segments(0) - 1; age >= 0 && err == nil; age-- {
		var records []*kgo.Record
		for _, topic := range spec.Topics {
			for p := 0; p < spec.Partitions && age < spec.Segments(p); p++ {
				records = append(records, &kgo.Record{Topic: topic, Partition: int32(p), Timestamp: time.Now().Add(-time.Duration(age) * time.Hour)})
			}
		}
		err = client.ProduceSync(ctx, records...).FirstErr()
	}
	return err
}

func checkOpenFiles(spec oldcluster.Spec) error {
	needed := uint64(1000) // for libraries, connections and internal topics
	for p := range spec.Partitions {
		needed += uint64(len(spec.Topics) * spec.Segments(p))
	}
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil || needed <= limit.Max {
		return err
	}
	return fmt.Errorf("each Kafka broker keeps its segments open, and needs ulimit -n %d: raise that, add -half-kafka, or reduce -clients or -scale", needed)
}

// skipOldRecords commits the end of each topic for the group of its name, and returns those
// offsets.
func (c *cluster) skipOldRecords(ctx context.Context, topics []string) (map[string]map[int32]int64, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.addresses()...), kgo.MetadataMinAge(trafficRetry), kgo.RequestRetries(100), kgo.RetryTimeout(startTimeout))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	admin, starts := kadm.NewClient(client), map[string]map[int32]int64{}
	for _, topic := range topics {
		var ends kadm.ListedOffsets
		err := c.brokers[0].await(ctx, func(*wire) (err error) { // a partition may still be moving
			ends, err = admin.ListEndOffsets(ctx, topic)
			return cmp.Or(err, ends.Error())
		})
		if err != nil {
			return nil, err
		}
		starts[topic] = map[int32]int64{}
		var offsets kadm.Offsets
		ends.Each(func(end kadm.ListedOffset) {
			starts[topic][end.Partition] = end.Offset
			offsets.AddOffset(topic, end.Partition, end.Offset, -1)
		})
		if err := admin.CommitAllOffsets(ctx, topic, offsets); err != nil {
			return nil, err
		}
	}
	return starts, nil
}

// ageTargets compare the waits in an old cluster with those in a new one, and in a larger one.
func ageTargets() (targets []filerTarget) {
	for _, workload := range []string{workCrash, workRestart} {
		for _, client := range canary.Libraries() {
			for _, wait := range []titledFigure{{"acknowledgment", producerWait(client)}, {"consumer", consumerWait(client)}} {
				old := filerTarget{
					workload: workload, server: nameKaas, client: client, what: client + ", " + wait.title + ", s", figure: wait.of,
					limit: 1.5, refWorkload: workload, refServer: nameKaasYoung,
				}
				tenfold := old
				tenfold.server, tenfold.limit, tenfold.refServer = nameKaasTenfold, 10, nameKaas
				targets = append(targets, old, tenfold)
			}
		}
	}
	return targets
}
