package election

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// pulse renews one sign. One goroutine uses it.
type pulse struct {
	calls *calls
	dir   *clusterdir.Subdir
	sign  sign
	// known: the sign's name is what sign says. Not so before the first beat, and after one of
	// unknown fate.
	known bool
}

// beat counts the sign up, in one rename. That takes no space, so that a full volume stops nobody's
// sign.
//
// Atomic? Yes, the rename is. Idempotent? After a failure the next beat looks for the name that is
// there. One writer? Yes: node and incarnation are in the name, and no process has those of another
// one. Name as identity? A name comes again only after 2^32 beats of one process.
func (p *pulse) beat(ctx context.Context, detail string) error {
	// A beat that was begun is waited for when the context ends: nothing of it shall come after the
	// sign's removal.
	ctx = context.WithoutCancel(ctx)
	from, known := p.sign.name(), p.known
	p.sign.count++
	p.sign.detail = detail
	p.known = false
	to, owner := p.sign.name(), p.sign.owner()
	err := fs.ErrNotExist
	if known {
		err = p.call(ctx, func(dir vfs.Dir) error { return dir.Rename(from, to) })
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = p.call(ctx, func(dir vfs.Dir) error { return showAnew(dir, owner, to) })
	}
	if err != nil {
		return fmt.Errorf("renew the heartbeat file: %w", err)
	}
	p.known = true
	return nil
}

// remove ends the sign. What is left of it because the volume hangs is ignored by others after a
// while.
func (p *pulse) remove(ctx context.Context) error {
	owner := p.sign.owner()
	err := p.call(context.WithoutCancel(ctx), func(dir vfs.Dir) error {
		return removeSigns(dir, func(s sign) bool { return s.owner() == owner })
	})
	if err != nil {
		return fmt.Errorf("remove a heartbeat file: %w", err)
	}
	return nil
}

func (p *pulse) call(ctx context.Context, work func(vfs.Dir) error) error {
	return p.calls.run(ctx, silence, func() error { return p.dir.Do(work) })
}

// showAnew makes an owner's sign where it is not known under which name it is, or whether it is
// there.
func showAnew(dir vfs.Dir, owner, name string) error {
	entries, err := dir.List()
	if err != nil {
		return err
	}
	there := false
	for _, entry := range entries {
		switch {
		case !strings.HasPrefix(entry.Name, owner):
		case !there:
			if err := dir.Rename(entry.Name, name); err != nil {
				return err
			}
			there = true
		default:
			if err := dir.Rmdir(entry.Name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	if there {
		return nil
	}
	return dir.Mkdir(name)
}

// removeSigns removes the signs for which match holds, in one pass.
func removeSigns(dir vfs.Dir, match func(sign) bool) error {
	entries, err := dir.List()
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if s, ok := parseSign(entry.Name); ok && match(s) {
			if err := dir.Rmdir(entry.Name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}
