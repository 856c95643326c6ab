package resources

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/event"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/required"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// callTimeout is how long the API server may take for one write.
const callTimeout = 15 * time.Second

// ErrPaused means that calls to the API server are in backoff. Pause returns the remaining time.
var ErrPaused = errors.New("the Kubernetes API is unavailable")

// Options describe a Source. Client, Namespace, New and NewList are required.
type Options struct {
	// Client reads and writes without a cache.
	Client    client.WithWatch
	Namespace string
	// Kind is that of the resources, such as KafkaTopic.
	Kind string
	// New and NewList return an empty resource and an empty list of the kind.
	New     func() client.Object
	NewList func() client.ObjectList
	// Unharmed tells the log what still works while the API server is unavailable: "Topics work
	// on".
	Unharmed string
	// ListDecides makes deletions count as intentional if the kind can be listed, when the dry run
	// that checks them gets no answer. Then a refused write cannot hold them up, but a slow
	// deletion of the CRD may be mistaken for them.
	ListDecides bool
	// DoubtSpares makes deletions count as unintended if that dry run gets no answer. It is for a
	// namespace that the brokers outlive: its deletion removes their Role, and a retry would
	// succeed as soon as the namespace is back.
	DoubtSpares bool
	Logger      zerolog.Logger
}

// Source is where the resources of one kind are read and written. It is safe for concurrent use.
type Source struct {
	options Options
	invalid error // a required option is missing
	outage  outage
	readErr atomic.Pointer[error]
	// forbiddenSince is the first of the reads in a row that were forbidden; nil: the last was not.
	forbiddenSince atomic.Pointer[time.Time]
}

// NewSource returns a Source. It sends no request. If a required option is missing, it never sends
// one: ReadError and Create return that error, and Follow and Outlive return at once.
func NewSource(o Options) *Source {
	return &Source{
		options: o, invalid: required.Check(o.Logger, o, "Client", "Namespace", "New", "NewList"),
		outage: outage{logger: o.Logger, kind: o.Kind, unharmed: o.Unharmed},
	}
}

// Pause returns the remaining backoff for calls to the API server; 0 or less if there is none.
func (s *Source) Pause() time.Duration { return s.outage.left() }

// ReadError is the error of Follow's last list or watch, or nil.
func (s *Source) ReadError() error {
	if err := s.readErr.Load(); err != nil {
		return *err
	}
	return s.invalid
}

// ForbiddenSince reports whether the API server has answered each of Follow's reads with 403
// Forbidden since some time.
func (s *Source) ForbiddenSince() (since time.Time, forbidden bool) {
	if first := s.forbiddenSince.Load(); first != nil {
		return *first, true
	}
	return since, false
}

// CanList asks the API server whether the resources can be listed now.
func (s *Source) CanList(ctx context.Context) bool {
	if s.invalid != nil {
		return false
	}
	found, _ := s.fateByList(ctx)
	return found == alive
}

// Call writes to the API server, unless that is known to be unavailable: the error is ErrPaused
// then.
func (s *Source) Call(ctx context.Context, write func(ctx context.Context) error) error {
	if s.outage.left() > 0 {
		return ErrPaused
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	err := write(ctx)
	switch {
	case err == nil:
		s.outage.over()
	case ctx.Err() != context.Canceled && isOutage(err):
		s.outage.failed(err)
	}
	return err
}

// Create writes a new resource. A missing kind or namespace counts as an outage.
func (s *Source) Create(ctx context.Context, o client.Object) error {
	if s.invalid != nil {
		return s.invalid
	}
	err := s.Call(ctx, func(ctx context.Context) error { return s.options.Client.Create(ctx, o) })
	if isGone(err) {
		s.outage.failed(err)
	}
	return err
}

// Tell writes an event about a resource, for kubectl describe and kubectl events. Nothing depends
// on events, so a failed write is only logged.
func (s *Source) Tell(ctx context.Context, o client.Object, kind, reason, message string) {
	s.options.Logger.Info().Str("resource", o.GetName()).Str("reason", reason).Msg(message)
	if s.invalid != nil || s.outage.left() > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := event.Write(ctx, s.options.Client, s.options.Kind, o, kind, reason, message); err != nil {
		s.options.Logger.Debug().Err(err).Msg("cannot write an event")
	}
}

// IsNewer compares two versions of a resource. An unparsable version is not newer.
func IsNewer(version, than string) bool {
	order, err := resourceversion.CompareResourceVersion(version, than)
	return err == nil && order > 0
}

// Sleep reports false when ctx ended first.
func Sleep(ctx context.Context, delay time.Duration) bool {
	return retry.Sleep(ctx, delay) == nil
}
