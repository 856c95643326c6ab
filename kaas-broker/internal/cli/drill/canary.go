package drill

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	canaryInterval = time.Second
	checkInterval  = 10 * time.Second
	// checkedHistory is how long each record is checked again, to notice a loss in a later failover.
	checkedHistory = 2 * time.Minute
	// reportedViolations bounds the memory of the report.
	reportedViolations = 100
)

// canary is a sequence of sessions without faults.
type canary struct {
	Options

	instruments *instruments
	report      Report
}

// Watch runs a canary until ctx ends. It fails only at its start: later it waits for the cluster, and
// its metrics show that. When a broker joins, it continues with new topics that include the broker.
func Watch(ctx context.Context, o Options, meters metric.MeterProvider) Report {
	c := &canary{Options: o, report: newReport()}
	var err error
	if c.instruments, err = newInstruments(meters); err == nil {
		err = c.session(ctx)
	}
	for err == nil && ctx.Err() == nil {
		if err := c.session(ctx); err != nil && ctx.Err() == nil {
			c.Notice("warning: " + err.Error())
			_ = retry.Sleep(ctx, checkInterval)
		}
	}
	c.report.conclude(unlessInterrupted(ctx, err))
	return c.report
}

// session returns nil when ctx ends, or a broker has joined.
func (c *canary) session(ctx context.Context) error {
	s, err := open(ctx, c.Options)
	if err != nil {
		return err
	}
	defer s.close(ctx)
	status, err := s.status(ctx)
	if err != nil {
		return err
	}
	if err := s.choose(ctx, &status); err != nil {
		return err
	}
	if err := s.start(ctx, canaryInterval, c.instruments.observe); err != nil {
		return err
	}
	for _, w := range s.workloads {
		w.progress.note(stream{operation: opCheck}, nil)
	}
	c.instruments.workloads.Store(&s.workloads)
	c.Notice(fmt.Sprintf("watching the brokers %v with the topics %v", s.brokerIDs(), s.topics()))
	damaged := 0
	for retry.Sleep(ctx, checkInterval) == nil {
		for _, w := range s.workloads {
			c.check(ctx, s, w)
		}
		found := s.damage(ctx)
		if found.Damaged > damaged {
			found.Damaged, damaged = found.Damaged-damaged, found.Damaged
			c.note(ctx, found)
		}
		if s.hasNewBroker(ctx) {
			break
		}
	}
	return nil
}

func (c *canary) check(ctx context.Context, s *session, w *workload) {
	began := time.Now()
	// After a long outage, retention may have deleted records that were never checked.
	w.history.forget(began.Add(-retention / 2))
	stalled := w.progress.since(began.Add(-checkInterval - c.Timeout))
	found, err := s.check(ctx, w)
	w.progress.note(stream{operation: opCheck}, err)
	c.note(ctx, found)
	switch {
	case ctx.Err() != nil:
	case err != nil:
		c.Notice("warning: " + err.Error())
	case len(found.messages) > 0:
		w.history.forget(time.Now()) // so that a violation counts once
	default:
		w.history.forget(began.Add(-checkedHistory))
	}
	if stalled != nil && err == nil {
		c.Notice(fmt.Sprintf("warning: %s: %v", w.topic, stalled))
	}
}

func (c *canary) note(ctx context.Context, found findings) {
	c.instruments.count(ctx, found.Counts)
	for _, message := range found.messages {
		c.Notice("violation: " + message)
		if len(c.report.Violations) < reportedViolations {
			c.report.Violations = append(c.report.Violations, message)
		}
	}
}

// hasNewBroker asks for the whole status only if Metadata lists an unknown broker.
func (s *session) hasNewBroker(ctx context.Context) bool {
	known := s.brokerIDs()
	isNew := func(id int32) bool { return !slices.Contains(known, id) }
	listing, cancel := context.WithTimeout(ctx, layoutTimeout)
	defer cancel()
	if listed, _ := route.Listed(listing, s.client); !slices.ContainsFunc(listed, isNew) {
		return false
	}
	status, _ := s.status(ctx) // the next check asks again
	return slices.ContainsFunc(status.Brokers, func(b admin.BrokerStatus) bool { return takesPart(b) && isNew(b.ID) })
}
