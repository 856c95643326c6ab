package formatlevel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Feature is the name of the level in ApiVersions and UpdateFeatures, and of the broker setting.
const Feature = "kaas.format.level"

const (
	firstBackoff = 100 * time.Millisecond
	maxBackoff   = 5 * time.Second
	// admitTimeout is how long Admit waits for an announced level to be applied.
	admitTimeout = time.Second
)

// ErrOutdated refuses a takeover or group settings for a moment, while the broker applies a new
// format level.
var ErrOutdated = errors.New("the format level is being changed")

// Options configure a Broker.
type Options struct {
	Node  int32
	Store *journals.Store
	// Configured is the level that the settings ask for; 0 if they do not.
	Configured clusterdir.Level
	// Journal makes this broker use a journal where the level allows it.
	Journal bool
	Logger  zerolog.Logger
}

// Broker is one broker's part: it follows the level, and changes it while it is the active
// controller. It is safe for concurrent use.
type Broker struct {
	options Options
	wake    chan struct{}

	switching chan struct{} // held while the engine's journal is switched
	owner     string        // of this process's journals; empty before Start and after Stop
	enabled   bool          // partitions may be bound

	format atomic.Pointer[clusterdir.Format] // as last read; stored with switching held

	mu        sync.Mutex
	applied   int64         // epoch of the last format that the engine fully follows
	announced announcement  // by the newest policy
	followed  announcement  // announced, when the format that takeovers follow was read
	refreshed chan struct{} // closed and replaced when followed is set
	active    *controller   // nil unless this broker is the active controller
	activated chan struct{} // closed and replaced when active changes
}

// announcement changes whenever cluster.json may have changed.
type announcement struct {
	format     int64 // the format's epoch
	controller int32 // the controller's epoch, where that of the format proves nothing
}

// Open reads the level.
func Open(o Options) (*Broker, error) {
	format, err := o.Store.Cluster.Format()
	if err != nil {
		return nil, err
	}
	b := &Broker{
		options: o, switching: make(chan struct{}, 1), wake: make(chan struct{}, 1),
		applied: -1, refreshed: make(chan struct{}), activated: make(chan struct{}),
	}
	b.format.Store(&format)
	return b, nil
}

// Start applies the level. Call it before Run and the first takeover, with the owner name of this
// process's journals.
func (b *Broker) Start(ctx context.Context, owner string) error {
	b.owner = owner
	if err := b.refresh(ctx); err != nil {
		return err
	}
	if format := b.Format(); format.Level >= clusterdir.JournalLevel {
		// So that the first takeovers on a new volume bind. The controller repeats this, and logs errors.
		_ = b.options.Store.Allow(ctx, b.options.Store.Available(), true)
	}
	return nil
}

// Announce publishes a new policy. It does not block.
func (b *Broker) Announce(p *policy.Policy) {
	next := announcement{format: p.FormatEpoch}
	if p.FormatEpoch == 0 && b.Writable() > clusterdir.BaseLevel {
		// Either the level has never changed, or this broker has missed a lowering and a rollback:
		// a controller without format levels drops the epoch.
		next.controller = p.Epoch
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.announced != next {
		b.announced = next
		signal(b.wake)
	}
}

// Run applies announced levels until ctx ends.
func (b *Broker) Run(ctx context.Context) error {
	if format := b.Format(); format.Target < formats.MaxLevel && b.options.Configured == 0 {
		b.options.Logger.Info().Int16("format_level", int16(format.Level)).Msg(raiseAdvice(format.Level))
	}
	backoff := retry.Backoff{Initial: firstBackoff, Max: maxBackoff}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-b.wake:
		}
		err := b.refresh(ctx)
		if err == nil || ctx.Err() != nil {
			backoff.Reset()
			continue
		}
		delay := backoff.Next()
		b.options.Logger.Warn().Err(err).Dur("retry_in", delay).Msg("the format level could not be applied")
		_ = retry.Sleep(ctx, delay)
		signal(b.wake)
	}
}

// refresh reads the level and switches the engine's journal accordingly.
func (b *Broker) refresh(ctx context.Context) error {
	if err := b.lockSwitch(ctx); err != nil {
		return err
	}
	defer b.unlockSwitch()
	if b.owner == "" {
		return nil
	}
	b.mu.Lock()
	announced := b.announced
	b.mu.Unlock()
	format, err := b.options.Store.Cluster.Format()
	if err != nil {
		return err
	}
	b.format.Store(&format)
	if b.options.Journal && format.Level >= clusterdir.JournalLevel {
		b.options.Store.Engine.EnableJournal(b.owner)
		b.enabled = true
	} else {
		err = b.disable(ctx)
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.followed = announced // after an error too: that concerns partitions which are bound already
	close(b.refreshed)
	b.refreshed = make(chan struct{})
	if err != nil {
		return fmt.Errorf("stop using the journal: %w", err)
	}
	b.applied = format.Epoch
	return nil
}

// Stop unbinds what is still bound and removes this process's journals, for good.
func (b *Broker) Stop(ctx context.Context) error {
	if err := b.lockSwitch(ctx); err != nil {
		return err
	}
	defer b.unlockSwitch()
	b.owner = ""
	return b.disable(ctx)
}

func (b *Broker) lockSwitch(ctx context.Context) error {
	select {
	case b.switching <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (b *Broker) unlockSwitch() { <-b.switching }

// disable is called with switching held.
func (b *Broker) disable(ctx context.Context) (err error) {
	if b.enabled {
		err = b.options.Store.Engine.DisableJournal(ctx)
		b.enabled = err != nil
	}
	return err
}

// Admit returns ErrOutdated unless this broker follows the announced level, and waits briefly for
// that. A takeover calls it after it has made its claim and has applied the newest assignment.
func (b *Broker) Admit() error {
	var timeout <-chan time.Time
	for {
		current, refreshed := b.following()
		if current {
			return nil
		}
		if timeout == nil {
			timeout = time.After(admitTimeout)
		}
		select {
		case <-refreshed:
		case <-timeout:
			return ErrOutdated
		}
	}
}

// following reports whether this broker follows the announced level. The channel is closed when it
// has read the level again.
func (b *Broker) following() (current bool, refreshed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.followed == b.announced, b.refreshed
}

// Format is the format as this broker last read it.
func (b *Broker) Format() clusterdir.Format { return *b.format.Load() }

// Finalized is the level that clients are shown, and its epoch.
func (b *Broker) Finalized() (clusterdir.Level, int64) {
	format := b.Format()
	return finalized(format), format.Epoch
}

// finalized changes when a change is complete. So a lower level means that a rollback is safe.
func finalized(f clusterdir.Format) clusterdir.Level {
	if f.Ceiling > f.Target {
		return f.Ceiling
	}
	return cmp.Or(f.From, f.Level)
}

// Note tells operators what a change of the level waits for, or how to raise it. It is empty if
// there is nothing to do.
func (b *Broker) Note() string {
	b.mu.Lock()
	format, active := b.Format(), b.active
	b.mu.Unlock()
	if active != nil {
		if err := active.status().failure; err != nil {
			return err.Error()
		}
	}
	switch configured := b.options.Configured; {
	case format.Changing():
		return fmt.Sprintf("the format level is being changed to %d; the active controller shows what that waits for", format.Target)
	case configured != 0 && configured != format.Level:
		return fmt.Sprintf("%s is %d here, which takes effect when the active controller has that setting too", Feature, configured)
	case configured == 0 && format.Level < formats.MaxLevel:
		return raiseAdvice(format.Level)
	}
	return ""
}

func raiseAdvice(level clusterdir.Level) string {
	disabled := "streams groups"
	if level < clusterdir.ShareLevel {
		disabled = "share groups, mirrors and " + disabled
	}
	if level < clusterdir.CoordinatorLevel {
		disabled = "the consumer group protocol, the second transaction protocol, " + disabled
	}
	if level < clusterdir.JournalLevel {
		disabled = "the journal, " + disabled
	}
	return fmt.Sprintf("format level %d disables %s; when all brokers are upgraded and no rollback is planned, raise it with "+
		"kaas format-level set %[4]d or with the setting %[3]s=%[4]d", level, disabled, Feature, formats.MaxLevel)
}

func signal(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
