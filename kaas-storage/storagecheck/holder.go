package storagecheck

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// errIncomplete is the holder's result when the taker has reached no verdict.
var errIncomplete = errors.New("the taker could not complete the check, and has said why")

// holder is the side that is replaced. It executes the taker's requests.
type holder struct {
	options *Options
	side    side
	dir     vfs.Dir
	claim   vfs.Claim
}

// runHolder makes the working directory, serves the taker, and returns the taker's verdict.
func runHolder(ctx context.Context, o *Options, s side) error {
	root, err := s.disk.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	if err := root.Mkdir(o.workDir()); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s is there already: another check is running, or one was cut short; remove it, or choose another name",
			filepath.Join(s.path, o.workDir()))
	} else if err != nil {
		return err
	}
	dir, err := root.OpenDir(o.workDir())
	if err != nil {
		return err
	}
	defer dir.Close()
	h := &holder{options: o, side: s, dir: dir}
	verdict, err := h.serve(ctx)
	switch {
	case err != nil:
		removeTree(root, o.workDir()) // after a verdict, the taker removes it instead
		return err
	case verdict == verdictSafe:
		return nil
	case verdict == verdictUnsafe:
		return ErrUnsafe
	}
	return errIncomplete
}

func (h *holder) serve(ctx context.Context) (verdict string, err error) {
	defer h.releaseClaim()
	taker := &mailbox{dir: h.dir, timeout: h.options.Wait + h.options.Freeze}
	for {
		r, err := taker.next(ctx)
		if err != nil {
			return "", err
		}
		if r.Op == opQuit {
			_ = taker.answer(reply{}) // the taker may remove the directory before this has synced it
			return r.Verdict, nil
		}
		began := time.Now()
		answer, err := h.do(ctx, r)
		answer.Took = time.Since(began)
		if err != nil {
			answer.Error = err.Error()
			answer.Unlinked = errors.Is(err, vfs.ErrUnlinked)
			answer.Fenced = errors.Is(err, storage.ErrFenced)
			answer.Unsafe = isUnsafe(err)
		}
		if err := taker.answer(answer); err != nil {
			return "", err
		}
	}
}

func (h *holder) do(ctx context.Context, r request) (answer reply, err error) {
	if h.claim == nil && (r.Op == opCheck || r.Op == opParent) {
		return answer, errors.New("the holder has no claim")
	}
	switch r.Op {
	case opHello:
		answer.Side = h.side.info
	case opProbe:
		err = storage.CheckFencing(h.dir)
		answer.Warning = vfs.DelegationWarning(h.side.disk)
	case opRace:
		answer.Names, err = raceFor(h.dir, r.Name, r.Count)
	case opClaim: // as a broker does: it holds only claims that it has made
		h.releaseClaim()
		if err = h.dir.Mkdir(r.Name); err == nil {
			h.claim, err = h.dir.OpenClaim(r.Name)
		}
	case opCheck:
		err = h.claim.Check()
	case opParent:
		var parent vfs.Dir
		if parent, err = h.claim.Parent(); err == nil {
			err = parent.Close()
		}
	case opWrite:
		err = writeFile(h.dir, r.Name, r.From, r.Count)
	case opLead:
		answer.Acked = map[int64]string{}
		err = h.lead(ctx, r, answer.Acked)
	default:
		err = fmt.Errorf("unknown request %q: both sides must be the same version", r.Op)
	}
	return answer, err
}

func (h *holder) releaseClaim() {
	if h.claim != nil {
		_ = h.claim.Close()
		h.claim = nil
	}
}

// raceFor makes as many directories as it can before the other side does.
func raceFor(dir vfs.Dir, prefix string, count int) (won []string, err error) {
	for i := range count {
		name := fmt.Sprintf("%s%04d", prefix, i)
		switch err := dir.Mkdir(name); {
		case err == nil:
			won = append(won, name)
		case !errors.Is(err, fs.ErrExist):
			return won, err
		}
	}
	return won, nil
}

// writeFile creates a file if from is 0, and otherwise appends to it.
func writeFile(dir vfs.Dir, name string, from, size int) error {
	open := dir.OpenWrite
	if from == 0 {
		open = dir.Create
	}
	file, err := open(name)
	if err != nil {
		return err
	}
	_, err = file.WriteAt(filling(size), int64(from))
	return errors.Join(err, file.Sync(), file.Close(), dir.Sync())
}

// filling differs from the zeros of a stale page.
func filling(size int) []byte { return bytes.Repeat([]byte{'k'}, size) }

const (
	// pace is the shortest time between two records of the holder.
	pace = 5 * time.Millisecond
	// recordsBeforeFreeze are acknowledged before the holder freezes.
	recordsBeforeFreeze = 10
)

// In a round, the holder shows how many records it has acknowledged by renaming one directory, and
// the taker says that it has taken over by making another.
func progressPrefix(round string) string { return round + ".acknowledged." }
func takenName(round string) string      { return round + ".taken" }

// lead takes the log over and appends until an append fails, or succeeds after the next takeover.
func (h *holder) lead(ctx context.Context, r request, acked map[int64]string) error {
	var frozen freezer
	log, err := storage.OpenLog(ctx, frozen.wrap(h.side.disk), h.options.logPath())
	if err != nil {
		return err
	}
	defer log.Close(context.WithoutCancel(ctx))
	progress := func(n int) string { return fmt.Sprint(progressPrefix(r.Name), n) }
	if err := h.dir.Mkdir(progress(0)); err != nil {
		return err
	}
	for n := 1; ; n++ {
		replaced, err := listed(h.dir, takenName(r.Name))
		if err != nil {
			return err
		}
		value := fmt.Sprintf("holder %s-%d", r.Name, n)
		offset, err := log.Append(ctx, storage.Record{Value: []byte(value)})
		if err != nil {
			return err
		}
		acked[offset] = value
		if replaced {
			return errNotStopped
		}
		if err := h.dir.Rename(progress(n-1), progress(n)); err != nil {
			return err
		}
		if n == recordsBeforeFreeze && r.Freeze > 0 {
			err = frozen.freeze(ctx, r.Freeze)
		} else {
			err = retry.Sleep(ctx, pace)
		}
		if err != nil {
			return err
		}
	}
}

// errNotStopped is evidence of a loss only if the taker's takeover has succeeded.
var errNotStopped = errors.New("the holder acknowledged a record after it was replaced")

// freezer blocks every file call of a log. To the file system that is a stopped process: its
// files stay open, and it gives nothing up.
type freezer struct{ thawed atomic.Pointer[chan struct{}] }

func (f *freezer) wrap(disk vfs.FS) vfs.FS {
	return faultfs.NewFault(disk, func(vfs.Op) error {
		if thawed := f.thawed.Load(); thawed != nil {
			<-*thawed
		}
		return nil
	})
}

func (f *freezer) freeze(ctx context.Context, duration time.Duration) error {
	thawed := make(chan struct{})
	defer close(thawed)
	f.thawed.Store(&thawed)
	return retry.Sleep(ctx, duration)
}
