package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"syscall"
	"time"
)

// bulkTopic has one partition, which is compacted, moved or uploaded. The other brokers stay fast,
// so its leader is the easiest to blame.
const bulkTopic = busyPrefix + "bulk"

func (c *busyCluster) bulkBytes() int64 { return c.flags.sized(c.overload.bulkSeconds * c.bandwidth) }

// observeBulk allows the work three times as long as reading and writing the topic takes.
func (r *overloadRun) observeBulk(ctx context.Context, work func(context.Context) error) error {
	r.m.Overload.BulkBytes = r.bulkBytes()
	once := time.Duration(float64(r.bulkBytes()) / r.bandwidth * float64(time.Second))
	return r.observe(ctx, false, r.timed(max(6*once, 2*time.Minute), work))
}

// alterUntil changes a setting of the topic, and waits until a metric has grown by the topic's size.
func (r *overloadRun) alterUntil(setting, metric string) func(context.Context) error {
	return func(ctx context.Context) error {
		before, err := r.cluster.metricSum(ctx, metric)
		err = errors.Join(err, alterTopic(ctx, r.admin, bulkTopic, setting))
		for now := before; err == nil && now-before < float64(r.bulkBytes()); {
			if err = sleep(ctx, time.Second); err == nil {
				now, err = r.cluster.metricSum(ctx, metric)
			}
		}
		return err
	}
}

func (r *overloadRun) compact(ctx context.Context) error {
	if r.busy {
		return errors.New("the busy cluster's own compactions would count: leave out -busy")
	}
	return r.observeBulk(ctx, r.alterUntil("cleanup.policy=compact", "kaas_storage_compaction_kept_bytes_total"))
}

func (r *overloadRun) upload(ctx context.Context) error {
	return r.observeBulk(ctx, r.alterUntil("remote.storage.enable=true", "kaas_storage_remote_size_bytes"))
}

func (r *overloadRun) move(ctx context.Context) error {
	return r.observeBulk(ctx, func(ctx context.Context) error {
		first := r.cluster.brokers[0]
		command := exec.CommandContext(ctx, first.launcher.(kaasLauncher).binary, "volumes", "move", bulkTopic, "second", "--bootstrap-server", first.address)
		if output, err := command.CombinedOutput(); err != nil {
			return fmt.Errorf("kaas volumes move: %w: %s", err, output)
		}
		return nil
	})
}

func (r *overloadRun) drainCleaner(ctx context.Context) error {
	begin := func(ctx context.Context) error {
		leaders, err := r.cluster.leaders(r.cluster.brokers[0], []string{bulkTopic})
		if err != nil {
			return err
		}
		return errors.Join(r.strike(leaders[place{bulkTopic, 0}]), alterTopic(ctx, r.admin, bulkTopic, "cleanup.policy=compact"), sleep(ctx, 3*time.Second))
	}
	return r.observe(ctx, false, begin, r.timed(outageLimit, func(ctx context.Context) error {
		return r.cluster.brokers[r.logs.victim-1].end(ctx, syscall.SIGTERM)
	}))
}
