package policy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/claimed"
	"github.com/kaas-rs/kaas/kaas-controller/internal/nospace"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// ErrMissing says that the assignment names a policy whose file does not exist. Continuing without
// it would admit clients that an ACL denies.
var ErrMissing = errors.New(`the file users.*.json, which has the users and ACLs, is missing: ` +
	`stop all brokers, restore it from a backup, and run kaas repair-volumes; ` + withoutBackup)

const withoutBackup = "without a backup, add --rebuild-cluster-dir, which leaves no users or ACLs"

// ErrNotWritten says that a change could not be written, for lack of disk space or another reason.
// Nothing was changed, and the store stays usable.
var ErrNotWritten = errors.New("users, ACLs, quotas and settings cannot be written; nothing was changed")

// ErrNotStored says that a revocation was published although the volume is full. The next change
// that can be written stores it, also one that changes nothing. The text reaches clients, whose
// tools recognize it.
var ErrNotStored = errors.New("the revocation is in force, but only in memory, because the volume is full; " +
	"it is stored when there is free space, and lost if the brokers restart first")

// Options describe a store.
type Options struct {
	Epoch int32 // of the controller: the number of its claim on the cluster directory
	// Known is the version that the newest assignment names; zero: there need not be a policy yet.
	Known assignment.Version
	// Stored is as for Policy.CheckNotOlder.
	Stored assignment.Version
	// Check fails if the controller has lost its claim. nil: no other process can write.
	Check func() error
	// Publish is called with each new policy, in order, before any response depends on it. It must
	// not call the store. May be nil.
	Publish func(*Policy)
	Logger  zerolog.Logger
}

// Store is the single writer of the policy. It is safe for concurrent use.
//
// The order of each change is that of assignment.Store, for the same reasons: written and synced,
// the claim checked, published, answered.
type Store struct {
	options Options
	dir     vfs.Dir
	current atomic.Pointer[Policy]
	stored  atomic.Pointer[assignment.Version]
	turn    chan struct{} // has an element while a change is made
	waiting chan *request // unbuffered: hands a request to the holder of the turn
	removal sync.WaitGroup
	unsaved atomic.Bool // the file lacks current

	// Only the holder of the turn uses these.
	encoder    encoder
	draftRules []auth.Rule

	mu    sync.Mutex
	ended error
	done  chan struct{} // closed when ended is set
}

// Open reads the newest policy in the cluster directory, writes it again under its own epoch, and
// publishes it. The caller still owns dir.
//
// The file appears by a rename, and its name has the epoch of the claim. The next controller reads
// the newest file, so it ignores what a replaced controller writes under a lower epoch.
func Open(dir vfs.Dir, o Options) (*Store, error) {
	l := &Store{options: o, dir: dir, turn: make(chan struct{}, 1), waiting: make(chan *request), done: make(chan struct{})}
	p, err := ReadAtLeast(dir, o.Known)
	if errors.Is(err, fs.ErrNotExist) {
		if o.Known != (assignment.Version{}) {
			return nil, ErrMissing
		}
		p, err = New(), nil
	}
	if err == nil {
		err = cmp.Or(claimed.CheckEpoch(o.Epoch, p.Epoch), p.CheckNotOlder(o.Stored))
	}
	if err != nil {
		return nil, err
	}
	next := new(*p)
	next.Epoch = o.Epoch
	next.Generation = p.Generation + 1
	if len(next.Salt) == 0 {
		next.Salt = newSalt()
	}
	data, err := l.encoder.encode(next)
	if err != nil {
		return nil, err
	}
	if err := l.save(next, data); err != nil {
		return nil, fmt.Errorf("write users and ACLs: %w", err)
	}
	l.removal.Go(func() { // not awaited, as in assignment.Open
		if err := files.RemoveOlder(dir, o.Epoch); err != nil {
			o.Logger.Debug().Err(err).Msg("earlier policies could not be removed")
		}
	})
	return l, nil
}

// Current is the newest policy that has been published. It never blocks.
func (s *Store) Current() *Policy { return s.current.Load() }

// Unsaved reports whether the file lacks a revocation; see ErrNotStored. It never blocks.
func (s *Store) Unsaved() bool { return s.unsaved.Load() }

// Rewrite writes the file again, for a caller that has found it missing. Errors are those of Change.
func (s *Store) Rewrite(ctx context.Context) error {
	s.unsaved.Store(true)
	_, err := s.Change(ctx, func(*Policy) error { return nil })
	return err
}

func (s *Store) end() { <-s.turn }

// writeAndCheck writes a policy if there is data. Otherwise it only checks the claim, because the
// refusal of a change also tells a client what the policy contains.
//
// A failure before the file was touched does not end the epoch: a full volume must not cost the
// cluster its controller. Any other failure does, since the file's content is unknown. A full
// volume must not block a revocation either, so a change that revokes access is published without
// the write, if it is alone: a batch may also grant access.
func (s *Store) writeAndCheck(next *Policy, data []byte, alone bool) error {
	var err error
	if data == nil {
		err = s.check()
	} else {
		err = s.save(next, data)
	}
	base := s.Current()
	if alone && nospace.Untouched(err) && (next == base || next.revokes(base)) {
		err = s.check()
		if err == nil {
			s.unsaved.Store(true)
			s.publish(next)
			return ErrNotStored
		}
	}
	if errors.Is(err, vfs.ErrNotReplaced) {
		return fmt.Errorf("%w: %w", ErrNotWritten, err)
	}
	if err != nil {
		return s.close(fmt.Errorf("%w: %w", assignment.ErrEnded, err))
	}
	return nil
}

// save makes a policy durable, checks the claim, and publishes the policy.
func (s *Store) save(p *Policy, data []byte) error {
	if err := claimed.Write(s.dir, files.Name(p.Epoch), data, s.check); err != nil {
		return err
	}
	s.unsaved.Store(false)
	s.stored.Store(new(p.Version))
	s.publish(p)
	return nil
}

func (s *Store) publish(p *Policy) {
	if s.current.Swap(p) != p && s.options.Publish != nil {
		s.options.Publish(p)
	}
}

func (s *Store) check() error {
	if s.options.Check == nil {
		return nil
	}
	return s.options.Check()
}

// Close ends the store, after the change under way.
func (s *Store) Close() {
	s.removal.Wait()
	s.turn <- struct{}{}
	defer s.end()
	_ = s.close(assignment.ErrEnded)
}

// Done is closed when the store has ended and accepts no more changes.
func (s *Store) Done() <-chan struct{} { return s.done }

// Err is why the store has ended, nil before.
func (s *Store) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ended
}

// close returns why the store has ended: for this reason, or an earlier one.
func (s *Store) close(why error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended == nil {
		s.ended = why
		close(s.done)
	}
	return s.ended
}
