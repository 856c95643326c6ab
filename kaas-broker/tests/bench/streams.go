package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

// Measurements of a streams group.
const (
	streamsJoin         metric = "streams_group_settles_after_join_ms"
	streamsJoinRounds   metric = "streams_group_settles_after_join_rounds"
	streamsLeave        metric = "streams_group_settles_after_leave_ms"
	streamsLeaveRounds  metric = "streams_group_settles_after_leave_rounds"
	streamsRebalanceCPU metric = "streams_group_broker_cpu_ms_per_rebalance"
	streamsHeartbeatCPU metric = "streams_group_broker_cpu_us_per_heartbeat"
	streamsSteadyWrites metric = "streams_group_steady_written_bytes_per_s"
	streamsIdleWrites   metric = "streams_group_idle_written_bytes_per_s"
)

func streamsRows() []row {
	return []row{
		{streamsJoin, "streams group settles after a join", "ms", "", targetSettling(streamsJoin)},
		{streamsJoinRounds, "the same", "rounds", "", nil},
		{streamsLeave, "streams group settles after a leave", "ms", "", targetSettling(streamsLeave)},
		{streamsLeaveRounds, "the same", "rounds", "", nil},
		{streamsRebalanceCPU, "broker CPU for a rebalance", "ms", "", nil},
		{streamsHeartbeatCPU, "broker CPU for a steady heartbeat", "µs", "", nil},
		{streamsSteadyWrites, "written during steady heartbeats", "bytes/s", "", nil},
		{streamsIdleWrites, "written without any request", "bytes/s", "", nil},
	}
}

func streamsMethod() string {
	return fmt.Sprintf("- Streams group: %d members with %d tasks and as many standbys. They send rounds of "+
		"heartbeats without a pause, and the assignment interval is 0. Times and rounds are medians.", streamsMembers, streamsTasks)
}

// runStreams measures the rebalances and the steady heartbeats of a streams group (KIP-1071).
//
// The members do not wait for their heartbeat interval, which would hide the broker's time. An
// application waits up to one interval for each round.
func runStreams(ctx context.Context, l *benchRun) (err error) {
	s, err := l.freshWith(ctx, "streams", "group.streams.num.standby.replicas=1",
		"group.streams.initial.rebalance.delay.ms=0", "group.streams.assignment.interval.ms=0",
		"group.streams.session.timeout.ms=600000", "group.streams.max.session.timeout.ms=600000")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.kill(ctx)) }()
	g := &streamsGroup{}
	defer g.close()
	if err := g.start(ctx, s); err != nil {
		return err
	}
	period := l.settings.OfferedTime
	if _, err := repeatFor(ctx, s, 3*period, func() error { return g.replace(ctx) }); err != nil { // warms up the JVM
		return err
	}
	return l.profiled(ctx, s, "streams", func() error {
		if err := l.measureRebalances(ctx, s, g, period); err != nil {
			return err
		}
		return l.measureSteadyHeartbeats(ctx, s, g, period/2)
	})
}

func (l *benchRun) measureRebalances(ctx context.Context, s *server, g *streamsGroup, period time.Duration) error {
	g.joins, g.leaves = rebalances{}, rebalances{}
	used, err := repeatFor(ctx, s, period, func() error { return g.replace(ctx) })
	if err != nil {
		return err
	}
	l.note(streamsJoin, milliseconds(percentile(g.joins.times, 0.50)))
	l.note(streamsJoinRounds, g.joins.medianRounds())
	l.note(streamsLeave, milliseconds(percentile(g.leaves.times, 0.50)))
	l.note(streamsLeaveRounds, g.leaves.medianRounds())
	l.note(streamsRebalanceCPU, milliseconds(used.cpuPerStep)/2)
	return nil
}

func (l *benchRun) measureSteadyHeartbeats(ctx context.Context, s *server, g *streamsGroup, period time.Duration) error {
	if _, err := repeatFor(ctx, s, period, g.round); err != nil { // lets the rebalances' background work end
		return err
	}
	steady, err := repeatFor(ctx, s, period, g.round)
	if err != nil {
		return err
	}
	idle, err := repeatFor(ctx, s, period, func() error { return sleep(ctx, period) })
	if err != nil {
		return err
	}
	l.note(streamsHeartbeatCPU, 1000*milliseconds(steady.cpuPerStep)/streamsMembers)
	l.note(streamsSteadyWrites, steady.writtenPerSecond)
	l.note(streamsIdleWrites, idle.writtenPerSecond)
	return nil
}

// brokerCost is what a broker used while a step was repeated.
type brokerCost struct {
	cpuPerStep       time.Duration
	writtenPerSecond float64
}

func repeatFor(ctx context.Context, s *server, period time.Duration, step func() error) (brokerCost, error) {
	cpuBefore, writtenBefore, err := cpuAndWrites(s.number)
	if err != nil {
		return brokerCost{}, err
	}
	began, steps := time.Now(), 0
	for ; steps == 0 || time.Since(began) < period; steps++ {
		if err := errors.Join(step(), ctx.Err()); err != nil {
			return brokerCost{}, err
		}
	}
	cpu, written, err := cpuAndWrites(s.number)
	return brokerCost{(cpu - cpuBefore) / time.Duration(steps), float64(written-writtenBefore) / time.Since(began).Seconds()}, err
}

// cpuAndWrites also returns the bytes of file pages that a process has dirtied. File sizes would
// miss writes to preallocated space.
func cpuAndWrites(pid int) (cpu time.Duration, written int64, _ error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err != nil {
		return 0, 0, err
	}
	_, count, _ := strings.Cut(string(text), "\nwrite_bytes:")
	if _, err := fmt.Sscan(count, &written); err != nil {
		return 0, 0, fmt.Errorf("read write_bytes: %w", err)
	}
	cpu, err = cpuTime(pid)
	return cpu, written, err
}
