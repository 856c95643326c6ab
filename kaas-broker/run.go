package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"
)

// The last step of a shutdown answers the requests under way, and closes the partitions that no
// other broker has taken. Those that it does not close in time are recovered as after a crash.
const (
	closeTimeout = 25 * time.Second
	closeReserve = 10 * time.Second // of the shutdown timeout, but at most half of it
)

// successorShare is the part of the time for the handover in which a broker may wait for a
// successor. The rest is kept for moving the partitions.
const successorShare = 0.75

// Run serves until ctx ends, then drains: requests under way are answered, partitions are handed
// over so that the next start has nothing to scan. The last serving broker of a cluster first waits
// for a successor that is starting. Run returns nil after a drain, ErrFenced when another process
// took over, else why the broker could not go on. Everything is closed when it returns.
func (b *Broker) Run(ctx context.Context) error {
	// The tasks outlive ctx: draining needs them.
	serving, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	defer stop(nil)
	var work sync.WaitGroup
	for name, task := range b.tasks() {
		work.Go(func() {
			if err := task(serving); err != nil {
				stop(fmt.Errorf("%s: %w", name, err))
			}
		})
	}
	endGroups := b.startGroups(serving)
	var failure error
	select {
	case <-ctx.Done():
	case failure = <-b.fenced:
	case <-serving.Done():
		failure = context.Cause(serving)
	}
	if failure == nil {
		failure = b.drain(ctx, endGroups)
	}
	select {
	case fenced := <-b.fenced: // while draining
		failure = errors.Join(failure, fenced)
	default:
	}
	stop(failure)
	endGroups()
	closed := b.server.Close()
	work.Wait()
	return errors.Join(failure, closed, b.Close())
}

// tasks are the broker's background work; each runs until its context ends, the listeners until the
// server is shut down.
func (b *Broker) tasks() map[string]func(context.Context) error {
	tasks := map[string]func(context.Context) error{
		"partitions":      b.partitions.Run,
		"repairs":         b.repairer.Run,
		"log ends":        b.storeLogEnds,
		"mirror fetcher":  b.fetcher.Run,
		"share groups":    b.sharePartitions.Run,
		"internal topics": b.streamsApps.Run,
		"listeners":       b.server.Serve,
		"readiness":       b.readiness.Run,
		"open files":      b.followOpenFiles,
		"remote store":    b.monitorRemoteStore,
		"format level":    b.stores.WatchFormat,
		"keys of issuers": b.authentication.Run,
		"load":            b.traffic.Load.Run,
		"team limits":     b.limits.Run,
		"audit log":       b.audit.Run,
		"certificates":    b.watchCertificates,
		"addresses":       b.watchOutsideListeners,
	}
	if b.health != nil {
		tasks["health"] = b.health.Run
	}
	tasks["status page"] = b.runStatusPage
	maps.Copy(tasks, b.stores.Start())
	maps.Copy(tasks, b.cluster.Tasks())
	return tasks
}

// drain has other brokers take what this one leads, answers what is under way, then ends the groups
// and hands over the partitions that are left, those of the coordinator too.
func (b *Broker) drain(ctx context.Context, endGroups func()) error {
	began, timeout := time.Now(), cmp.Or(b.config.Shutdown.Timeout, closeTimeout)
	handoverTimeout := timeout - min(closeReserve, timeout/2)
	ctx = context.WithoutCancel(ctx)
	draining, endDrain := context.WithTimeout(ctx, handoverTimeout)
	defer endDrain()
	waiting, endWait := context.WithTimeout(ctx, time.Duration(successorShare*float64(handoverTimeout)))
	defer endWait()
	b.cluster.AwaitSuccessor(waiting, b.Ready)
	b.readiness.Drain()
	b.cluster.Drain(draining)
	ctx, cancel := context.WithTimeout(ctx, min(closeTimeout, timeout-time.Since(began)))
	defer cancel()
	if err := b.server.Shutdown(ctx); err != nil {
		b.log.Warn().Err(err).Msg("connections were closed before their requests were answered")
	}
	endGroups()
	err := b.partitions.Shutdown(ctx)
	if left := b.engine.DisableJournal(ctx); left != nil {
		b.log.Warn().Err(left).Msg("the journal could not be removed; the next active controller removes it")
	}
	return err
}

// startGroups runs the coordinator until end is called, which waits for it. It ends before the
// slots are handed over, so that nothing is asked of partitions that are closed.
func (b *Broker) startGroups(ctx context.Context) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = b.groups.Run(ctx) }) // what it returns is the end of ctx
	return func() {
		cancel()
		running.Wait()
	}
}
