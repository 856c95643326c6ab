package resources

import (
	"cmp"
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Store caches the resources for a client-go reflector. The reflector calls Delete only for a
// deletion that the API server has reported; a resource that is missing from a list shows in
// Replace.
type Store interface {
	cache.ReflectorStore
	// Distrust makes every resource that is read next count as newer than the cached one.
	Distrust()
}

// KindWatcher is a Store that wants to know when the API server answers that there is no such kind.
// Resources that the next list lacks may then have been deleted with the CRD.
type KindWatcher interface {
	KindGone()
}

// lister lists and watches the resources of the namespace.
type lister struct{ cache.ListWatch }

// IsWatchListSemanticsUnSupported keeps the reflector to lists: Store.Replace wants whole ones.
func (*lister) IsWatchListSemanticsUnSupported() bool { return true }

const (
	// initialWatchBackoff and maxWatchBackoff bound the delay between a failed watch and the next
	// list.
	initialWatchBackoff = time.Second
	maxWatchBackoff     = 30 * time.Second
	// steadyWatch is how long a watch must last to reset the backoff.
	steadyWatch = 2 * time.Minute
)

// Follow keeps a store up to date until ctx ends. client-go's reflector goes on after ended watches
// and expired versions. Its own loop would log each failure in a format of its own.
func (s *Source) Follow(ctx context.Context, store Store) {
	if s.invalid != nil {
		return
	}
	last := "" // version that the reflector has asked for
	from := &lister{cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
			last = cmp.Or(options.ResourceVersion, last)
			// Always list the latest state. One from before this term would bring deleted resources
			// back, and a version that the API server has not reached is an error.
			options.ResourceVersion, options.ResourceVersionMatch = "", ""
			list := s.options.NewList()
			err := s.options.Client.List(ctx, list, s.selection(options))
			s.noteRead(ctx, err)
			if watcher, is := store.(KindWatcher); is && isGone(err) {
				watcher.KindGone()
			}
			if err == nil && IsNewer(last, list.GetResourceVersion()) {
				s.options.Logger.Warn().
					Msgf("the Kubernetes API has an earlier state than before, as after a restored backup: %s resources are listed again", s.options.Kind)
				store.Distrust()
				last = ""
			}
			return list, err
		},
		WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			last = options.ResourceVersion
			if err := s.checkVersion(ctx, last); err != nil {
				return nil, err
			}
			events, err := s.options.Client.Watch(ctx, s.options.NewList(), s.selection(options))
			s.noteRead(ctx, err)
			return events, err
		},
	}}
	reflector := cache.NewReflectorWithOptions(from, s.options.New(), store, cache.ReflectorOptions{Name: s.options.Kind, Logger: &klog.Logger{}})
	quiet := klog.NewContext(ctx, klog.Logger{})
	backoff := retry.Backoff{Initial: initialWatchBackoff, Max: maxWatchBackoff}
	for {
		began := time.Now()
		_ = reflector.ListAndWatchWithContext(quiet) // noteRead has seen the error
		if time.Since(began) > steadyWatch {
			backoff.Reset()
		}
		if !Sleep(ctx, backoff.Next()) {
			return
		}
	}
}

// checkVersion returns an error if the API server is behind a version that it had before, as after
// the restore of a backup. Catching up can take days, in which a watch from that version reports
// nothing.
func (s *Source) checkVersion(ctx context.Context, version string) error {
	now := s.options.NewList()
	err := s.options.Client.List(ctx, now, s.selection(metav1.ListOptions{Limit: 1}))
	if err != nil {
		s.noteRead(ctx, err)
		return err
	}
	if IsNewer(version, now.GetResourceVersion()) {
		return apierrors.NewResourceExpired("the API server has an earlier state than before")
	}
	return nil
}

func (s *Source) noteRead(ctx context.Context, err error) {
	s.readErr.Store(&err)
	if apierrors.IsForbidden(err) {
		s.forbiddenSince.CompareAndSwap(nil, new(time.Now()))
	} else {
		s.forbiddenSince.Store(nil)
	}
	switch {
	case err == nil:
		s.outage.over()
	case ctx.Err() == nil:
		s.outage.failed(err)
	}
}

// selection must not select by labels: a resource that loses its label would be reported as
// deleted.
func (s *Source) selection(options metav1.ListOptions) *client.ListOptions {
	return &client.ListOptions{Namespace: s.options.Namespace, Limit: options.Limit, Continue: options.Continue, Raw: &options}
}
