package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"syscall"
	"time"
)

const (
	heavyTopic       = busyPrefix + "load"
	killedPartitions = 100
)

// chooser returns the node id of a broker.
type chooser func(*overloadRun) (int, error)

// killAt kills a broker that alone receives a share of the bandwidth, in batches of a size. Each of
// its partitions has received so many bytes before.
func killAt(choose chooser, share float64, size int, each int64) func(*overloadRun, context.Context) error {
	return func(r *overloadRun, ctx context.Context) error {
		victim, f, err := r.feedOneBroker(ctx, choose, size)
		if err != nil {
			return err
		}
		if err := f.fill(ctx, r.flags.sized(float64(each))); err != nil {
			return err
		}
		// The load starts only now, because the tails would otherwise grow during the setup.
		load := func(ctx context.Context) error {
			f.start(ctx, share*r.bandwidth)
			var before measurement
			lasting := r.flags.duration
			if each == 0 {
				lasting = time.Second
			}
			err := r.measure(ctx, &before, func() error { return sleep(ctx, lasting) })
			r.m.Overload.CallsBefore = before.callsPerSecond()
			return err
		}
		// Single records keep the partitions from getting the checkpoint of an idle one.
		trickle, err := r.newFeed(heavyTopic, f.partitions, recordSize)
		if err != nil {
			return err
		}
		trickle.start(ctx, killedPartitions*recordSize/2)
		return r.observe(ctx, size == smallBatch, load, r.failOverAfter(func() (int, error) { return victim, nil }, r.kill))
	}
}

// feedOneBroker creates heavyTopic, and a feed for the partitions of one broker.
func (r *overloadRun) feedOneBroker(ctx context.Context, choose chooser, size int) (node int, f *feed, err error) {
	if err := r.cluster.createTopics(ctx, []string{heavyTopic}, clusterSize*killedPartitions); err != nil {
		return 0, nil, err
	}
	if node, err = choose(r); err != nil {
		return 0, nil, err
	}
	leaders, err := r.cluster.leaders(r.cluster.brokers[0], []string{heavyTopic})
	if err != nil {
		return 0, nil, err
	}
	led := slices.DeleteFunc(firstPartitions(len(leaders)), func(p int32) bool { return leaders[place{heavyTopic, p}] != node })
	if len(led) == 0 {
		return 0, nil, fmt.Errorf("broker %d leads no partition of %s", node, heavyTopic)
	}
	f, err = r.newFeed(heavyTopic, led, size)
	return node, f, err
}

func (r *overloadRun) controller() (int, error) {
	return (&clusterRun{cluster: r.cluster}).victim(true)
}

func (r *overloadRun) follower() (int, error) {
	return (&clusterRun{cluster: r.cluster, topics: []string{heavyTopic}}).victim(false)
}

// strike keeps what rightly happens to a broker from now on out of the incidents.
func (r *overloadRun) strike(node int) error {
	controller, err := r.controller()
	if err := errors.Join(err, r.logs.look(r.cluster)); err != nil {
		return err
	}
	if node < 1 {
		return errors.New("the leader or controller that was to be struck is unknown")
	}
	r.logs.victim, r.logs.electionDue = node, node == controller
	return nil
}

// kill does not wait for the process, whose files may take long to close.
func (r *overloadRun) kill(node int) error {
	s := r.cluster.brokers[node-1]
	s.running = false
	r.running.Go(func() { _, _ = s.process.End(syscall.SIGKILL) })
	return nil
}

// failOverAfter returns the step that strikes a broker, and times the failover.
func (r *overloadRun) failOverAfter(choose func() (int, error), blow func(node int) error) func(context.Context) error {
	return r.timed(outageLimit, func(ctx context.Context) error {
		topics, err := r.admin.ListTopics(ctx)
		victim, chooseErr := choose()
		if err := errors.Join(err, chooseErr, r.strike(victim)); err != nil {
			return err
		}
		all := 0
		for _, topic := range topics {
			all += len(topic.Partitions)
		}
		if err := blow(victim); err != nil {
			return err
		}
		return r.awaitSurvivors(ctx, victim, all)
	})
}

// awaitSurvivors waits until the other brokers lead all partitions.
func (r *overloadRun) awaitSurvivors(ctx context.Context, victim, all int) error {
	survivors, began := slices.Delete(slices.Clone(r.cluster.brokers), victim-1, victim), time.Now()
	for left := &r.m.Overload.LeftSeconds; sleep(ctx, 100*time.Millisecond) == nil; {
		if *left == 0 {
			leaders, err := r.cluster.leaders(survivors[0], []string{r.small.topic})
			if err == nil && !slices.Contains(slices.Collect(maps.Values(leaders)), victim) {
				*left = time.Since(began).Seconds()
			}
		}
		led := 0
		for _, s := range survivors {
			own, err := partitionsLed(ctx, s)
			if err != nil {
				return err
			}
			led += own
		}
		if led >= all {
			break
		}
	}
	return ctx.Err()
}
