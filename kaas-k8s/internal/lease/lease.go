package lease

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/required"
)

// Name is the Lease's name in every namespace.
const Name = "kaas-controller"

// ClusterIDAnnotation names the cluster that the Lease belongs to.
const ClusterIDAnnotation = "kaas.rs/cluster-id"

const (
	renewal     = 5 * time.Second
	renewals    = 3               // a Lease that misses this many counts as abandoned
	callTimeout = 5 * time.Second // for one call
)

// Reasons why a cluster cannot use its namespace.
var (
	// ErrTaken means that another cluster uses it.
	ErrTaken = errors.New("another kaas cluster uses this namespace")
	// ErrUnread means that the Lease could not be read yet, so that its holder is unknown.
	ErrUnread = errors.New("the Lease " + Name + " was not read yet")
)

// Options describe a Lease. All but Logger and StatefulSet are required.
type Options struct {
	Client    client.Client
	Namespace string
	ClusterID string
	Logger    zerolog.Logger
	// StatefulSet has this cluster's pods. With it, a refusal lasts until the Lease is deleted.
	StatefulSet string
}

// Lease is the Lease of a namespace, as the brokers of one cluster see it. Make it with New.
type Lease struct {
	options Options
	invalid error // a required option is missing

	mu      sync.Mutex
	refusal error
	trouble bool // the last call failed
}

// New returns a Lease of which nothing was read yet. If a required option is missing, Refusal and
// Await return that error, and Hold returns at once.
func New(o Options) *Lease {
	invalid := required.Check(o.Logger, o, "Client", "Namespace", "ClusterID")
	return &Lease{options: o, invalid: invalid, refusal: cmp.Or(invalid, ErrUnread)}
}

// Refusal returns why this cluster may not use the namespace: nil, ErrUnread, or an ErrTaken with
// advice for the administrator. It is the last result of Await or Hold.
func (l *Lease) Refusal() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.refusal
}

// Await returns nil when no other cluster uses the namespace, and the cause of ctx when that ends
// before.
func (l *Lease) Await(ctx context.Context) error { return l.await(ctx, &sight{}) }

// Hold shows the controller of this epoch in the Lease until ctx ends. Meanwhile, and only while no
// other cluster uses the namespace, work runs. It may run several times, never twice at once.
func (l *Lease) Hold(ctx context.Context, holder string, epoch int32, work func(context.Context)) {
	seen := &sight{}
	for l.await(ctx, seen) == nil {
		working, stop := context.WithCancel(ctx)
		var worker sync.WaitGroup
		worker.Go(func() { work(working) })
		l.show(ctx, holder, epoch, seen)
		stop()
		worker.Wait()
	}
}

func (l *Lease) await(ctx context.Context, seen *sight) error {
	if l.invalid != nil {
		return l.invalid
	}
	for {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		lease, err := l.read(ctx)
		if l.tell(err); err == nil {
			if err = l.judge(lease, seen); err != nil {
				l.storeRefusal(ctx, lease, seen)
			}
			l.refuse(err)
		}
		if err == nil {
			return nil
		}
		waitInterval(ctx)
	}
}

// judge returns an ErrTaken if the Lease belongs to another cluster that still seems alive, or
// has refused this one.
func (l *Lease) judge(lease *coordinationv1.Lease, seen *sight) error {
	if lease == nil || lease.Annotations[ClusterIDAnnotation] == l.options.ClusterID || seen.isAbandoned(lease) && !l.isRefused(lease) {
		return nil
	}
	holder := "unknown"
	if lease.Spec.HolderIdentity != nil {
		holder = *lease.Spec.HolderIdentity
	}
	remedy := fmt.Sprint("this ends in ", renewals*renewal)
	if l.isRefused(lease) {
		remedy = "delete the Lease"
	}
	return fmt.Errorf("%w: the Lease %s of namespace %s belongs to cluster %s, whose controller is %s. Install each release into a namespace of its own. If that cluster is gone, %s",
		ErrTaken, Name, l.options.Namespace, lease.Annotations[ClusterIDAnnotation], holder, remedy)
}

// refuse keeps why the namespace cannot be used, and logs when that changes.
func (l *Lease) refuse(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if taken := errors.Is(err, ErrTaken); taken && !errors.Is(l.refusal, ErrTaken) {
		l.options.Logger.Warn().Err(err).Msg("KafkaTopic resources are not followed")
	} else if !taken && errors.Is(l.refusal, ErrTaken) {
		l.options.Logger.Info().Msg("the namespace is free: KafkaTopic resources are followed")
	}
	l.refusal = err
}

// read returns nil without an error when there is no Lease.
func (l *Lease) read(ctx context.Context) (*coordinationv1.Lease, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	lease := &coordinationv1.Lease{}
	err := l.options.Client.Get(ctx, types.NamespacedName{Namespace: l.options.Namespace, Name: Name}, lease)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	return lease, err
}

// tell logs the first failure of a series, and the recovery.
func (l *Lease) tell(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil && !l.trouble {
		l.options.Logger.Warn().Err(err).Str("lease", Name).Msg("cannot renew the Lease; clients are not affected")
	} else if err == nil && l.trouble {
		l.options.Logger.Info().Str("lease", Name).Msg("the Lease is renewed again")
	}
	l.trouble = err != nil
}

// waitInterval waits until the next read, and returns false if ctx ends first.
func waitInterval(ctx context.Context) bool {
	select {
	case <-time.After(renewal):
		return true
	case <-ctx.Done():
		return false
	}
}

// sight is what one reader has seen of another holder's Lease. It counts reads that returned: while
// the API server is unavailable, the holder cannot renew.
type sight struct {
	version string
	still   int
	renewed *metav1.MicroTime
}

// isAbandoned takes one read, and reports whether the Lease is no longer renewed.
func (s *sight) isAbandoned(lease *coordinationv1.Lease) bool {
	if s.version != lease.ResourceVersion {
		s.version, s.still = lease.ResourceVersion, 0
		return false
	}
	s.still++
	return s.still >= renewals
}
