package storagecheck

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The steps that try single file calls.

const (
	raceNames = 200
	fileSize  = 100_000
)

func (t *taker) probeHere(_ context.Context, s *step) error {
	err := storage.CheckFencing(t.dir)
	t.warnOfDelegations(s, vfs.DelegationWarning(t.side.disk))
	return err
}

func (t *taker) probeThere(ctx context.Context, s *step) error {
	answer, err := t.holder.do(ctx, request{Op: opProbe})
	s.Millis = millis(answer.Took)
	t.warnOfDelegations(s, answer.Warning)
	return err
}

func (t *taker) warnOfDelegations(s *step, warning string) {
	if warning == "" {
		return
	}
	s.Warning = true
	s.Detail = "NFS directory delegations are in use"
	t.report.advise("Warning: " + warning + ".")
}

// race has both sides make the same directories at the same time. A name that neither gets is
// harmless: a broker then tries the next epoch.
func (t *taker) race(ctx context.Context, s *step) error {
	const prefix = "race."
	receive, err := t.holder.send(request{Op: opRace, Name: prefix, Count: raceNames})
	if err != nil {
		return err
	}
	mine, failed := raceFor(t.dir, prefix, raceNames)
	theirs, err := receive(ctx)
	if err := errors.Join(failed, err, theirs.err()); err != nil {
		return err
	}
	for _, name := range mine {
		if slices.Contains(theirs.Names, name) {
			return unsafef("both sides were told that they made %s: mkdir is not exclusive", name)
		}
	}
	for _, name := range slices.Concat(mine, theirs.Names) {
		_ = t.dir.Rmdir(name) // only keeps the later listings short
	}
	s.Detail = fmt.Sprintf("%d by the taker, %d by the holder", len(mine), len(theirs.Names))
	return nil
}

// visible lists and reads a file of the holder after a listing that did not have it, and again after
// an append.
func (t *taker) visible(ctx context.Context, s *step) error {
	const name = "file"
	if _, err := t.dir.List(); err != nil {
		return err
	}
	for _, from := range []int{0, fileSize / 2} {
		answer, err := t.holder.do(ctx, request{Op: opWrite, Name: name, From: from, Count: fileSize / 2})
		if err != nil {
			return err
		}
		s.Millis = millis(answer.Took)
		found, err := listed(t.dir, name)
		if err != nil {
			return err
		}
		if !found {
			return unsafef("a new file is not in the listing")
		}
		if err := t.readBack(name, filling(from+fileSize/2)); err != nil {
			return err
		}
	}
	return nil
}

// readBack reads a file as a takeover does, and then through the cache, as any other program does.
func (t *taker) readBack(name string, want []byte) error {
	data, err := vfs.ReadFile(t.dir, name, 2*fileSize)
	if err != nil {
		return err
	}
	if !bytes.Equal(data, want) {
		return unsafef("the file has %d bytes, which are not the %d that were written and synced", len(data), len(want))
	}
	file, err := t.dir.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	size, err := file.Size()
	if err != nil {
		return err
	}
	if size != int64(len(want)) {
		return unsafef("the kernel keeps the size %d of a file that has grown to %d bytes: mount without FUSE's write-back cache", size, len(want))
	}
	_, err = file.ReadAt(data, 0)
	return err
}

func (t *taker) removed(ctx context.Context, s *step) error {
	return t.removeClaim(ctx, s, "claim.removed", func(string) error { return nil })
}

func (t *taker) remade(ctx context.Context, s *step) error {
	return t.removeClaim(ctx, s, "claim.remade", t.dir.Mkdir)
}

// removeClaim removes a claim that the holder has just checked, so that its caches are warm.
func (t *taker) removeClaim(ctx context.Context, s *step, name string, afterwards func(name string) error) error {
	for _, op := range []string{opClaim, opParent, opCheck} {
		if _, err := t.holder.do(ctx, request{Op: op, Name: name}); err != nil {
			return fmt.Errorf("before the removal: %s: %w", op, err)
		}
	}
	began := time.Now()
	if err := t.dir.Rmdir(name); err != nil {
		return err
	}
	s.Millis = millis(time.Since(began))
	if err := afterwards(name); err != nil {
		return err
	}
	for _, op := range []string{opCheck, opParent} {
		switch answer, err := t.holder.ask(ctx, request{Op: op}); {
		case err != nil:
			return err
		case answer.Error == "":
			return unsafef("%s: the removed claim still passes the holder's check", op)
		case !answer.Unlinked:
			return fmt.Errorf("%s: %w", op, answer.err())
		case op == opCheck:
			s.Detail = fmt.Sprintf("the check took %.1f ms", millis(answer.Took))
		}
	}
	return nil
}
