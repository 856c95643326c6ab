package storagecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// taker is the side that directs the check and judges it.
type taker struct {
	options  *Options
	side     side
	dir      vfs.Dir
	holder   *mailbox
	progress io.Writer
	report   *report
	acked    map[int64]string // by both sides: value by offset
}

// unsafeError is evidence that acknowledged records could be lost.
type unsafeError struct{ error }

func unsafef(format string, args ...any) error { return unsafeError{fmt.Errorf(format, args...)} }

func isUnsafe(err error) bool {
	return errors.As(err, new(unsafeError)) || errors.Is(err, storage.ErrNotFencing) ||
		errors.As(err, new(*storage.CorruptionError))
}

// quitTimeout bounds the wait for the holder to confirm the verdict.
const quitTimeout = 30 * time.Second

// runTaker uses second, this machine's other mount or else s, as the first leader of --speed.
func runTaker(ctx context.Context, o *Options, s, second side, out, progress io.Writer) error {
	root, err := s.disk.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	dir, err := awaitHolder(ctx, o, root)
	if err != nil {
		return err
	}
	defer removeTree(root, o.workDir())
	defer dir.Close()
	t := &taker{
		options: o, side: s, dir: dir, progress: progress, acked: map[int64]string{},
		holder: &mailbox{dir: dir, timeout: o.Wait + o.Freeze}, report: newReport(o.JSON, out),
	}
	stopped := t.run(ctx)
	result := t.report.judge(stopped)
	quitting, cancel := context.WithTimeout(ctx, o.Freeze+quitTimeout)
	defer cancel()
	// A holder that misses this finds the directory gone, and ends without a verdict.
	_, _ = t.holder.ask(quitting, request{Op: opQuit, Verdict: t.report.Verdict})
	if o.Speed && stopped == nil { // the holder has left, so its polls take no calls
		result = cmp.Or(result, t.measureSpeed(ctx, second))
	}
	return errors.Join(result, t.report.finish())
}

func (t *taker) measureSpeed(ctx context.Context, second side) error {
	result := &speed{}
	t.report.Speed = result
	err := measureSpeed(ctx, second, t.side, t.options.workDir(), t.progress, result)
	if err == nil && !result.TwoClients && !t.side.info.Description.Mount.Local() {
		t.report.advise("One client wrote, took over and read, so its caches may flatter the failover and the cold reads. " +
			"With --second-mount they do not.")
	}
	if err == nil {
		return nil
	}
	if result.Error = err.Error(); isUnsafe(err) {
		t.report.Unsafe = append(t.report.Unsafe, result.Error)
		return t.report.judge(err)
	}
	return fmt.Errorf("measure the speed: %w", err)
}

// awaitHolder waits until the holder has made the working directory.
func awaitHolder(ctx context.Context, o *Options, root vfs.Dir) (vfs.Dir, error) {
	timeout, cause := o.Wait, fmt.Errorf("no holder has started within %v", o.Wait)
	if o.SecondMount != "" {
		timeout = min(timeout, secondMountTimeout)
		cause = fmt.Errorf("a directory made in %s does not appear in %s within %v: are they the same directory?", o.SecondMount, o.Dir, timeout)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, cause)
	defer cancel()
	if err := until(ctx, func() (bool, error) { return listed(root, o.workDir()) }); err != nil {
		return nil, err
	}
	return root.OpenDir(o.workDir())
}

type stepFunc struct {
	name string
	run  func(ctx context.Context, s *step) error
}

func (t *taker) steps() []stepFunc {
	steps := []stepFunc{
		{"claims fence within the taker", t.probeHere},
		{"claims fence within the holder", t.probeThere},
		{"of two who make one directory, one does", t.race},
		{"what one writes and syncs, the other finds whole", t.visible},
		{"the holder notices that its claim was removed", t.removed},
		{"and that it was made anew by another", t.remade},
		{"hard links, for snapshots", t.links},
		{"commits, one record at a time", t.commits},
		{"takeover from a holder at work", t.takeFromRunning},
		{"takeover from a frozen process", t.takeFromFrozen},
	}
	if t.options.ByHand {
		steps = append(steps, stepFunc{"takeover from a frozen machine", t.takeFromMachine})
	}
	return append(steps, stepFunc{"all acknowledged records are in the log, which is sound", t.verify})
}

// run goes on after evidence against the volume, and stops at any other error.
func (t *taker) run(ctx context.Context) error {
	hello, err := t.holder.do(ctx, request{Op: opHello})
	if err != nil {
		return err
	}
	t.report.begin(t.side, hello.Side)
	for _, s := range t.steps() {
		result := &step{Name: s.name}
		began := time.Now()
		err := s.run(ctx, result)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil && !isUnsafe(err) {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		if result.OK = err == nil; !result.OK {
			result.Detail = err.Error()
		}
		if result.Millis == 0 {
			result.Millis = millis(time.Since(began))
		}
		t.report.add(result)
	}
	return nil
}
