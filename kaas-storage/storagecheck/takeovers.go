package storagecheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The steps that use the log engine.

const (
	// stillness is how long the holder must make no progress to count as frozen. A machine that an
	// operator freezes gets longer, because it may only be slow.
	stillness       = 1500 * time.Millisecond
	stillnessByHand = 5 * time.Second

	timedCommits         = 100
	commitsAfterTakeover = 5
)

// commits measures what an acknowledged record costs.
func (t *taker) commits(ctx context.Context, s *step) error {
	disk, calls := timed(t.side.disk)
	log, err := storage.OpenLog(ctx, disk, t.options.logPath())
	if err != nil {
		return err
	}
	times, err := t.append(ctx, log, timedCommits)
	if err := errors.Join(err, log.Close(ctx)); err != nil {
		return err
	}
	slices.Sort(times)
	s.Millis = millis(times[len(times)/2])
	t.report.SyncMillis, t.report.CheckMillis = calls.mean(vfs.OpSync), calls.mean(vfs.OpCheck)
	s.Detail = fmt.Sprintf("median of %d, longest %.1f ms", len(times), millis(times[len(times)-1]))
	return nil
}

func (t *taker) append(ctx context.Context, log *storage.Log, count int) (times []time.Duration, err error) {
	for range count {
		value := fmt.Sprintf("taker %d", len(t.acked))
		began := time.Now()
		offset, err := log.Append(ctx, storage.Record{Value: []byte(value)})
		if err != nil {
			return times, err
		}
		times = append(times, time.Since(began))
		if err := t.acknowledged(offset, value); err != nil {
			return times, err
		}
	}
	return times, nil
}

func (t *taker) acknowledged(offset int64, value string) error {
	if before, taken := t.acked[offset]; taken {
		return unsafef("offset %d was acknowledged for %q and again for %q", offset, before, value)
	}
	t.acked[offset] = value
	return nil
}

// round is one leadership of the holder, which a takeover ends.
type round struct {
	name    string
	freeze  time.Duration // of the holder's log
	records int           // that the holder acknowledges before the takeover
	ready   func(ctx context.Context) error
	done    func()
}

func (t *taker) takeFromRunning(ctx context.Context, s *step) error {
	return t.play(ctx, s, round{name: "running", records: recordsBeforeFreeze / 2})
}

func (t *taker) takeFromFrozen(ctx context.Context, s *step) error {
	const name = "frozen"
	return t.play(ctx, s, round{
		name: name, freeze: t.options.Freeze, records: recordsBeforeFreeze,
		ready: func(ctx context.Context) error { return t.awaitStillness(ctx, name, stillness) },
	})
}

func (t *taker) takeFromMachine(ctx context.Context, s *step) error {
	const name = "machine"
	return t.play(ctx, s, round{
		name: name, records: 1,
		ready: func(ctx context.Context) error {
			fmt.Fprintln(t.progress, "freeze the holder's machine now, and leave it frozen until you are told")
			defer fmt.Fprintln(t.progress, "it stands still; taking over")
			return t.awaitStillness(ctx, name, stillnessByHand)
		},
		done: func() { fmt.Fprintln(t.progress, "the takeover is done; let the machine go on, if it is frozen") },
	})
}

// play lets the holder lead, takes the log over, and judges what the holder did.
func (t *taker) play(ctx context.Context, s *step, r round) error {
	receive, err := t.holder.send(request{Op: opLead, Name: r.name, Freeze: r.freeze})
	if err != nil {
		return err
	}
	log, failed := t.takeOver(ctx, s, r)
	signaled := t.dir.Mkdir(takenName(r.name)) // also after a failure: it ends the holder's round
	if r.done != nil {
		r.done()
	}
	answer, err := receive(ctx)
	if log == nil {
		if answer.Error == errNotStopped.Error() {
			return failed
		}
		return errors.Join(failed, err, answer.err())
	}
	if err = errors.Join(signaled, err); err == nil {
		err = t.judge(s, r, answer)
	}
	return errors.Join(err, failed, log.Close(ctx))
}

// takeOver returns the log if the takeover has succeeded, even with an error.
func (t *taker) takeOver(ctx context.Context, s *step, r round) (*storage.Log, error) {
	waiting, cancel := context.WithTimeoutCause(ctx, t.options.Wait, fmt.Errorf("the holder was not ready within %v", t.options.Wait))
	defer cancel()
	err := until(waiting, func() (bool, error) {
		n, err := t.holderProgress(r.name)
		return n >= r.records, err
	})
	if err == nil && r.ready != nil {
		err = r.ready(waiting)
	}
	if err != nil {
		return nil, err
	}
	disk, calls := timed(t.side.disk)
	began := time.Now()
	log, err := storage.OpenLog(ctx, disk, t.options.logPath())
	if err != nil {
		return nil, err
	}
	s.Millis, s.Calls = millis(time.Since(began)), calls.times()
	_, err = t.append(ctx, log, commitsAfterTakeover)
	return log, err
}

// judge accepts any error of the holder: whatever stops it from acknowledging is safe.
func (t *taker) judge(s *step, r round, answer reply) error {
	for offset, value := range answer.Acked {
		if err := t.acknowledged(offset, value); err != nil {
			return err
		}
	}
	if answer.Error == errNotStopped.Error() {
		return unsafeError{errNotStopped}
	}
	s.Detail = fmt.Sprintf("the holder had acknowledged %d records and was then fenced", len(answer.Acked))
	if !answer.Fenced {
		s.Detail = fmt.Sprintf("the holder had acknowledged %d records and then failed: %s", len(answer.Acked), answer.Error)
	}
	if r.freeze > 0 && s.Millis > millis(r.freeze-stillness) {
		t.report.advise("The takeover outlasted the holder's freeze, so a frozen broker may block its partitions. " +
			"A longer --freeze shows for how long.")
	}
	return nil
}

// awaitStillness waits until the holder has made no progress for a while.
func (t *taker) awaitStillness(ctx context.Context, round string, length time.Duration) error {
	last, since := 0, time.Now()
	return until(ctx, func() (bool, error) {
		n, err := t.holderProgress(round)
		if n > last {
			last, since = n, time.Now()
		}
		return time.Since(since) >= length, err
	})
}

// holderProgress is how many records the holder has acknowledged in a round, or 0 if the listing
// has missed a rename. It fails if the holder has ended the round by itself.
func (t *taker) holderProgress(round string) (int, error) {
	entries, err := t.dir.List()
	count := 0
	for _, entry := range entries {
		if entry.Name == replyName(t.holder.number) {
			return 0, errors.New("the holder has stopped before the takeover")
		}
		if text, found := strings.CutPrefix(entry.Name, progressPrefix(round)); found {
			n, _ := strconv.Atoi(text)
			count = max(count, n)
		}
	}
	return count, err
}

// verify reads the log as a new leader, and then checks its files.
func (t *taker) verify(ctx context.Context, s *step) error {
	log, err := storage.OpenLog(ctx, t.side.disk, t.options.logPath())
	if err != nil {
		return err
	}
	missing := len(t.acked)
	for record, err := range log.Read(0) {
		if err != nil {
			return errors.Join(err, log.Close(ctx))
		}
		if value, known := t.acked[record.Offset]; known && value == string(record.Value) {
			missing--
		}
	}
	if err := log.Close(ctx); err != nil {
		return err
	}
	if missing > 0 {
		return unsafef("%d of %d acknowledged records are not in the log at their offsets", missing, len(t.acked))
	}
	s.Detail = fmt.Sprintf("%d records", len(t.acked))
	return t.verifyFiles()
}

func (t *taker) verifyFiles() error {
	dir, err := t.side.disk.OpenDir(t.options.logPath())
	if err != nil {
		return err
	}
	defer dir.Close()
	inspection, err := logtool.Inspect(dir)
	if err != nil {
		return err
	}
	var damage error
	err = inspection.Verify(func(f storage.Finding) {
		if f.Damage {
			damage = unsafef("%s: %s", f.File, f.What)
		}
	})
	return errors.Join(err, damage)
}
