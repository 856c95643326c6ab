package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

const (
	floodProducers  = 6
	floodPartitions = 30
	// keyedPartitions are so many that the Java producers' batches of 16 KiB rarely share a commit.
	keyedPartitions = 120
)

// inFlood runs a step while producers offer twice the bandwidth, evenly to all brokers.
func (r *overloadRun) inFlood(ctx context.Context, step func(context.Context) error) error {
	if err := r.cluster.createTopics(ctx, []string{heavyTopic}, floodPartitions); err != nil {
		return err
	}
	return r.observe(ctx, false, func(ctx context.Context) error {
		for range floodProducers {
			f, err := r.newFeed(heavyTopic, firstPartitions(floodPartitions), largeBatch)
			if err != nil {
				return err
			}
			f.start(ctx, 2*r.bandwidth/floodProducers)
		}
		return sleep(ctx, r.minute()/3)
	}, step)
}

func (r *overloadRun) timedMinute() func(context.Context) error {
	return r.timed(2*r.minute(), func(ctx context.Context) error { return sleep(ctx, r.minute()) })
}

func (r *overloadRun) flood(ctx context.Context) error { return r.inFlood(ctx, r.timedMinute()) }

func (r *overloadRun) floodAndHang(ctx context.Context) error {
	return r.inFlood(ctx, r.failOverAfter(r.follower, func(node int) error { return r.filer.limit(r.bandwidth, node) }))
}

func (r *overloadRun) floodAndKillController(ctx context.Context) error {
	return r.inFlood(ctx, r.failOverAfter(r.controller, r.kill))
}

func (r *overloadRun) floodFromJava(ctx context.Context) error {
	home, err := kafkaHome(ctx, r.flags.root)
	if err := errors.Join(err, r.cluster.createTopics(ctx, []string{heavyTopic}, keyedPartitions)); err != nil {
		return err
	}
	flooding, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	return r.observe(ctx, false, func(context.Context) error {
		started := make(chan struct{})
		r.running.Go(func() { stop(r.runJavaFlood(flooding, home, started)) })
		select {
		case <-started:
		case <-flooding.Done():
		}
		// The journals must be past their first trim, or the second write of each record is missed.
		err := errors.Join(sleep(flooding, r.minute()), r.timedMinute()(flooding), context.Cause(flooding))
		stop(nil)
		return err
	})
}

// runJavaFlood closes started at the first acknowledgment or failure.
func (r *overloadRun) runJavaFlood(ctx context.Context, kafka string, started chan<- struct{}) error {
	java := exec.CommandContext(ctx, "java", "-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j2.level=off",
		"-cp", filepath.Join(kafka, "libs", "*"), filepath.Join(r.flags.root, "kaas-broker", "tests", "bench", "testdata", "Flood.java"),
		strings.Join(r.cluster.addresses(), ","), heavyTopic, strconv.Itoa(floodProducers))
	var stderr strings.Builder
	java.Stderr = &stderr
	stdout, err := java.StdoutPipe()
	if err != nil {
		return err
	}
	if err := java.Start(); err != nil {
		return err
	}
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		var acknowledged, failed int64
		_, _ = fmt.Sscan(lines.Text(), &acknowledged, &failed) // other lines add nothing
		r.produced.bytes.Add(acknowledged)
		r.produced.failedRecords.Add(failed)
		if started != nil && acknowledged+failed > 0 {
			close(started)
			started = nil
		}
	}
	return fmt.Errorf("the Java producers ended: %w: %s", java.Wait(), &stderr)
}
