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

// heartbeater renews one heartbeat. One goroutine uses it.
type heartbeater struct {
	calls     *lane
	dir       *clusterdir.Subdir // signs/, which has all heartbeats
	heartbeat heartbeat          // as the last beat has tried to name it
	// known is set while the heartbeat's entry in dir is known to have the name heartbeat.name().
	// It is false before the first beat, and after a beat whose outcome is unknown.
	known bool
}

// beat increments the heartbeat, in one rename. That takes no space, so that a full volume stops no
// heartbeat. detail ends the new name: a controller's address, or whether a broker is reached.
//
// No other process renews this entry, because its name has the node id and the incarnation. A
// failed rename may still take effect, so the next beat looks up the current name.
func (p *heartbeater) beat(ctx context.Context, detail string) error {
	// A beat is not canceled with the context, so that it is not still under way when the caller
	// goes on to remove the heartbeat, which it could bring back.
	ctx = context.WithoutCancel(ctx)
	from := p.heartbeat.name()
	known := p.known
	p.heartbeat.count++
	p.heartbeat.detail = detail
	p.known = false
	to := p.heartbeat.name()
	owner := p.heartbeat.owner()
	err := fs.ErrNotExist // an unknown name is treated like one that is gone
	if known {
		err = p.call(ctx, func(dir vfs.Dir) error { return dir.Rename(from, to) })
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = p.call(ctx, func(dir vfs.Dir) error { return renewByListing(dir, owner, to) })
	}
	if err != nil {
		return fmt.Errorf("renew the heartbeat file: %w", err)
	}
	p.known = true
	return nil
}

// remove deletes the heartbeat. If the volume hangs, the entry stays, and other brokers ignore it
// after a timeout.
func (p *heartbeater) remove(ctx context.Context) error {
	owner := p.heartbeat.owner()
	err := p.call(context.WithoutCancel(ctx), func(dir vfs.Dir) error {
		return removeHeartbeats(dir, func(s heartbeat) bool { return s.owner() == owner })
	})
	if err != nil {
		return fmt.Errorf("remove a heartbeat file: %w", err)
	}
	return nil
}

func (p *heartbeater) call(ctx context.Context, work func(vfs.Dir) error) error {
	return p.calls.run(ctx, heartbeatTimeout, func() error { return p.dir.Do(work) })
}

// renewByListing gives an owner's heartbeat a name when its current name, or its existence, is
// unknown. owner is the prefix of the name that no beat changes. It renames the first entry of that
// owner and removes the others, or else creates one.
func renewByListing(dir vfs.Dir, owner, name string) error {
	entries, err := dir.List()
	if err != nil {
		return err
	}
	renamed := false
	for _, entry := range entries {
		switch {
		case !strings.HasPrefix(entry.Name, owner):
		case !renamed:
			if err := dir.Rename(entry.Name, name); err != nil {
				return err
			}
			renamed = true
		default:
			if err := dir.Rmdir(entry.Name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	if renamed {
		return nil
	}
	return dir.Mkdir(name)
}

// removeHeartbeats removes the heartbeats that match, in one pass.
func removeHeartbeats(dir vfs.Dir, match func(heartbeat) bool) error {
	entries, err := dir.List()
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if s, ok := parseHeartbeat(entry.Name); ok && match(s) {
			if err := dir.Rmdir(entry.Name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}
