package dirlock

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// DirName is the directory of the lock, in the directory that it protects.
const DirName = ".kaas-locks"

const (
	heartbeatInterval = 2 * time.Second
	// timeout is how long a holder must be silent to count as dead. It also covers the latency probes
	// of earlier releases.
	timeout = 7500 * time.Millisecond
	// lease is how long after a heartbeat no other process can have taken the lock.
	lease        = 5 * time.Second
	pollInterval = 250 * time.Millisecond
	// hangTimeout bounds the calls that must not delay a start or a shutdown.
	hangTimeout = time.Second
)

// ErrLost means that another process has taken the lock while this one was silent.
var ErrLost = errors.New("another process has taken the lock of the directory while this one was frozen or cut off")

// Directory is a directory to lock. The lock closes Root.
type Directory struct {
	Kind, Path string // for messages, such as "data directory" and "/data"
	Root       vfs.Dir
}

// Lock is held in one or more directories, until Close.
type Lock struct {
	entries []*entry
	fenced  bool
	lost    context.Context // its cause wraps ErrLost
	lose    context.CancelCauseFunc
	stop    context.CancelFunc
	work    sync.WaitGroup
}

// Shared takes the lock for a process that may run beside brokers. It also succeeds on a full volume.
// The holder's name has no dot. The error wraps clusterdir.ErrInUse while an offline command or
// another deployment runs: see InDeployment. A deployment that was refused for the latter stays so.
func Shared(ctx context.Context, holder string, dirs ...Directory) (*Lock, error) {
	return TakeOver(ctx, holder, "", dirs...)
}

// TakeOver is Shared, and also ends the refusal that the holder's deployment has got while the
// deployment from was running. That one must have stopped.
func TakeOver(ctx context.Context, holder, from string, dirs ...Directory) (*Lock, error) {
	return acquire(ctx, name{mode: shared, holder: holder}, attempt{takeOverFrom: from}, dirs)
}

// Exclusive takes the lock for an offline command, which must call Fence before its first change. The
// error wraps clusterdir.ErrInUse while any other process has the lock.
func Exclusive(ctx context.Context, command string, dirs ...Directory) (*Lock, error) {
	return acquire(ctx, name{mode: exclusive, holder: command}, attempt{}, dirs)
}

// ExclusiveIfIdle is Exclusive for processes that repeat their attempt. It creates its files only
// after the other holders have been silent, so it writes nothing beside a live one, and does not
// interrupt the wait of another caller. Of two that succeed together, at least one fails in Fence.
func ExclusiveIfIdle(ctx context.Context, command string, dirs ...Directory) (*Lock, error) {
	return acquire(ctx, name{mode: exclusive, holder: command}, attempt{waitFirst: true}, dirs)
}

// attempt says how a lock is taken.
type attempt struct {
	waitFirst    bool // for silence, before the holder has a file
	takeOverFrom string
}

func acquire(ctx context.Context, own name, how attempt, dirs []Directory) (_ *Lock, err error) {
	own.token = rand.Text()
	l := new(Lock)
	l.lost, l.lose = context.WithCancelCause(context.Background())
	var running context.Context
	running, l.stop = context.WithCancel(l.lost)
	for _, d := range dirs {
		l.entries = append(l.entries, &entry{Directory: d, own: own})
	}
	// The file of a broker that will be refused could make the running deployment refuse its own.
	_, deployment := own.split()
	if deployment != "" {
		err = l.admit(ctx, how.takeOverFrom)
	} else if how.waitFirst {
		err = l.awaitSilence(ctx)
	}
	for _, e := range l.entries {
		if err == nil {
			err = e.describe(e.begin())
		}
	}
	for _, e := range l.entries {
		l.work.Go(func() { l.keep(running, e) })
	}
	if err == nil && deployment == "" && !how.waitFirst {
		err = l.awaitSilence(ctx)
	}
	if err == nil && own.mode == shared {
		err = l.evictSilent()
	}
	if err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

// keep sends the heartbeats of one directory, so that a volume that hangs does not stop the others.
func (l *Lock) keep(ctx context.Context, e *entry) {
	defer e.close()
	for retry.Sleep(ctx, heartbeatInterval) == nil {
		if err := e.beat(); errors.Is(err, ErrLost) { // the next heartbeat retries after other errors
			l.lose(e.describe(err))
		}
	}
}

// awaitSilence fails as soon as a conflicting holder shows to be alive. It waits only if there is one.
func (l *Lock) awaitSilence(ctx context.Context) error {
	for waited := time.Duration(0); ; waited += pollInterval {
		contended := false
		for _, e := range l.entries {
			found, err := e.observe(waited == 0)
			if err != nil {
				return e.describe(err)
			}
			contended = contended || found
		}
		if !contended || waited >= timeout {
			return nil
		}
		if err := retry.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// evictSilent fails if a conflicting holder has appeared or woken up since awaitSilence.
func (l *Lock) evictSilent() error {
	for _, e := range l.entries {
		if err := e.evict(); err != nil {
			return e.describe(err)
		}
		l.work.Go(e.removePredecessors) // a file server may block that while it waits for a dead client
	}
	return nil
}

// Fence makes all silent holders lose the lock. It fails if one has woken up since Exclusive. After a
// success, further calls only check the lock.
func (l *Lock) Fence() error {
	if l.fenced {
		return l.Check()
	}
	for _, e := range l.entries {
		if err := e.fence(); err != nil {
			return e.describe(err)
		}
	}
	l.fenced = true
	return nil
}

// Check returns nil if this process still had the lock of its first directory at some time during the
// call. It makes no file call while the heartbeats succeed.
func (l *Lock) Check() error {
	if e := l.entries[0]; l.lost.Err() == nil && !e.hasLease() {
		if _, err := e.verify(); errors.Is(err, ErrLost) {
			l.lose(e.describe(err))
		} else if err != nil {
			return e.describe(err)
		}
	}
	return context.Cause(l.lost)
}

// Watch returns an ErrLost when the lock is lost, and nil when ctx ends.
func (l *Lock) Watch(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-l.lost.Done():
		return context.Cause(l.lost)
	}
}

// While runs work with a context that ends when the lock is lost.
func (l *Lock) While(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.lost, cancel)()
	err := work(ctx)
	if lost := context.Cause(l.lost); lost != nil {
		return fmt.Errorf("%w; stop that process, and run this command again", lost)
	}
	return err
}

// Close releases the lock. On a volume that hangs, it leaves the file as a crash would.
func (l *Lock) Close() {
	l.stop()
	ctx, cancel := context.WithTimeout(context.Background(), hangTimeout)
	defer cancel()
	_ = vfs.BoundedCall{}.Run(ctx, func() error { l.work.Wait(); return nil })
}
