package storagecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// ErrUnsafe is the verdict that acknowledged records could be lost. The report has said why.
var ErrUnsafe = errors.New("the volume is unsafe")

// secondMountTimeout bounds the wait for the holder's directory when one process runs both sides.
const secondMountTimeout = 30 * time.Second

// Run makes a check, or one side of it. It writes the report to out and what it waits for to
// progress. It returns nil for a safe volume, ErrUnsafe, or why the check could not be completed.
func Run(ctx context.Context, o Options, out, progress io.Writer) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	check, err := o.complete()
	if err != nil {
		return err
	}
	own, err := openSide(o.Dir, check)
	if err != nil {
		return err
	}
	defer own.disk.Close()
	switch o.Role {
	case roleHolder:
		fmt.Fprintf(progress, "waiting for the other machine: --role taker --peer %s\n", o.Peer)
		err := runHolder(ctx, &o, own)
		if errors.Is(err, vfs.ErrStaleSize) {
			fmt.Fprintln(progress, vfs.ErrStaleSize)
			err = ErrUnsafe
		}
		if !o.JSON {
			printHolderVerdict(out, err)
		}
		return err
	case roleTaker:
		fmt.Fprintf(progress, "waiting for the other machine: --role holder --peer %s\n", o.Peer)
		return runTaker(ctx, &o, own, own, out, progress)
	}
	second, err := openSide(cmp.Or(o.SecondMount, o.Dir), check)
	if err != nil {
		return err
	}
	defer second.disk.Close()
	return runBoth(ctx, &o, second, own, out, progress)
}

func runBoth(ctx context.Context, o *Options, holder, taker side, out, progress io.Writer) error {
	takerCtx, stopTaker := context.WithCancelCause(ctx)
	defer stopTaker(nil)
	holderCtx, stopHolder := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := runHolder(holderCtx, o, holder); err != nil && !errors.Is(err, ErrUnsafe) && !errors.Is(err, errIncomplete) {
			stopTaker(err)
		}
	}()
	err := runTaker(takerCtx, o, taker, holder, out, progress)
	stopHolder()
	<-done
	if cause := context.Cause(takerCtx); cause != nil && errors.Is(err, fs.ErrNotExist) {
		err = cause // a holder that fails removes the directory, and the taker can notice that first
	}
	if ctx.Err() != nil {
		// Both sides have cleaned up concurrently, and each may have written after the other's
		// cleanup.
		removeWorkDir(o, holder)
	}
	return err
}

func removeWorkDir(o *Options, s side) {
	if root, err := s.disk.OpenDir("."); err == nil {
		removeTree(root, o.workDir())
		_ = root.Close()
	}
}

// removeTree removes as much as it can. The help says what to do with the rest.
func removeTree(parent vfs.Dir, name string) {
	dir, err := parent.OpenDir(name)
	if err != nil {
		return
	}
	entries, _ := dir.List()
	for _, entry := range entries {
		if entry.IsDir {
			removeTree(dir, entry.Name)
		} else {
			_ = dir.Remove(entry.Name)
		}
	}
	_ = dir.Close()
	_ = parent.Rmdir(name)
}
