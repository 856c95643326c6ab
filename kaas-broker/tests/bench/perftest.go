package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	perfTestRecordSize = 1000
	// perfTestInFlight is how many such records the Java producer has in flight by default: five
	// batches of 16 KiB.
	perfTestInFlight = 5 * 16
	tunedBatchSize   = "batch.size=262144"
)

// perfTest is further arguments of kafka-producer-perf-test.
type perfTest []string

// run has the consumer count the records, because the tool's own rate includes the start of its JVM.
func (p perfTest) run(ctx context.Context, b *testbed, m *measurement) error {
	home, err := kafkaHome(ctx, b.flags.root)
	if err != nil {
		return err
	}
	if m.Floor, err = b.floor(ctx); err != nil {
		return err
	}
	t, err := b.useTopic(ctx, 1)
	if err != nil {
		return err
	}
	running, stop := context.WithCancelCause(ctx)
	ended := make(chan struct{})
	defer func() { stop(nil); <-ended }()
	before := t.consumed.Load()
	go func() {
		defer close(ended)
		arguments := append([]string{
			"--bootstrap-server", b.cluster.brokers[0].address, "--topic", t.topic, "--throughput", "-1",
			"--num-records", "1000000000", "--record-size", strconv.Itoa(perfTestRecordSize),
		}, p...)
		output, err := exec.CommandContext(running, filepath.Join(home, "bin", "kafka-producer-perf-test.sh"), arguments...).CombinedOutput()
		stop(fmt.Errorf("kafka-producer-perf-test ended: %w: %s", err, output))
	}()
	for deadline := time.Now().Add(drainTimeout); t.consumed.Load() == before && running.Err() == nil; {
		if sleep(running, lookEvery) == nil && time.Now().After(deadline) {
			return fmt.Errorf("no record from kafka-producer-perf-test in %v", drainTimeout)
		}
	}
	_ = sleep(running, b.warmUp())
	err = b.measure(ctx, m, func() error {
		before = t.consumed.Load()
		_ = sleep(running, b.flags.duration)
		m.Records = t.consumed.Load() - before
		return context.Cause(running)
	})
	if err != nil {
		return err
	}
	m.RecordBytes = m.Records * perfTestRecordSize
	return t.failed()
}

// kafkaHome installs Apache Kafka if necessary, and returns its folder.
func kafkaHome(ctx context.Context, root string) (string, error) {
	var stderr bytes.Buffer
	fetch := exec.CommandContext(ctx, filepath.Join(root, "rigs", "kafka", "fetch.sh"))
	fetch.Env, fetch.Stderr = append(os.Environ(), "KAFKA_VERSION="+kafkaVersion), &stderr
	home, err := fetch.Output()
	if err != nil {
		return "", fmt.Errorf("install Apache Kafka %s: %w: %s", kafkaVersion, err, &stderr)
	}
	return strings.TrimSpace(string(home)), nil
}
