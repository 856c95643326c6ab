package mirrors

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/required"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const pollInterval = 2 * time.Second

// Term is what Run uses of the cluster. declare.Term is one.
type Term interface {
	DeclaredMirrors() []string
	DeclareMirror(ctx context.Context, d declare.DeclaredMirror) error
	UndeclareMirror(ctx context.Context, name string) error
	MirrorStatus(name string) (status declare.MirrorStatus, known bool)
}

// Options configure Run. Client and Namespace are required.
type Options struct {
	// Client reads and writes without a cache, and its calls time out.
	Client    client.Client
	Namespace string
	// Secrets are the names that spec.sourceSecret may have. Without any, Run returns at once, so a
	// cluster without mirrors needs neither the CRD nor permissions for it.
	Secrets []string
	Logger  zerolog.Logger
	// Pruning finds the fields that an older CRD drops, which then remove nothing. May be nil.
	Pruning *pruning.Detector
}

// Run applies the resources until ctx ends.
func Run(ctx context.Context, o Options, term Term) {
	if len(o.Secrets) == 0 || required.Check(o.Logger, o, "Client") != nil {
		return
	}
	c := &controller{options: o, term: term, reconcilers: make(map[string]*reconciler)}
	defer c.work.Wait()
	for failing := false; ; {
		err := c.poll(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			o.Logger.Warn().Err(err).Msg("cannot list KafkaMirror resources, so mirrors stay as they are; " + listAdvice(err))
		}
		failing = err != nil
		if !resources.Sleep(ctx, pollInterval) {
			return
		}
	}
}

func listAdvice(err error) string {
	switch {
	case apierrors.IsNotFound(err):
		return "install the CRD: " + resources.ApplyCRDs
	case apierrors.IsForbidden(err):
		return "give the brokers' service account the Role of the chart"
	}
	return "retrying"
}

type controller struct {
	options     Options
	term        Term
	reconcilers map[string]*reconciler // by name
	work        sync.WaitGroup
}

// poll starts a reconciliation of each mirror that has none under way. It does not wait for them, so
// a source that hangs delays no other mirror.
func (c *controller) poll(ctx context.Context) error {
	var list v1alpha1.KafkaMirrorList
	if err := c.options.Client.List(ctx, &list, client.InNamespace(c.options.Namespace)); err != nil {
		return err
	}
	// Without a namespace, the list has the resources of all namespaces.
	if slices.ContainsFunc(list.Items, func(o v1alpha1.KafkaMirror) bool { return o.Namespace != "" }) && c.options.Namespace == "" {
		return errors.New("mirrors.Options.Namespace is required")
	}
	objects := make(map[string]*v1alpha1.KafkaMirror)
	for _, name := range c.term.DeclaredMirrors() { // deleted, unless the list has it
		objects[name] = &v1alpha1.KafkaMirror{
			ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: c.options.Namespace, DeletionTimestamp: new(metav1.Now())},
		}
	}
	for _, o := range list.Items {
		if o.DeletionTimestamp.IsZero() {
			objects[o.Name] = &o
		}
	}
	for name, r := range c.reconcilers {
		if objects[name] == nil && !r.busy.Load() {
			delete(c.reconcilers, name)
		}
	}
	for name, o := range objects {
		if c.reconcilers[name] == nil {
			c.reconcilers[name] = &reconciler{options: c.options, term: c.term}
		}
		if r := c.reconcilers[name]; !r.busy.Swap(true) {
			c.work.Go(func() {
				defer r.busy.Store(false)
				r.reconcile(ctx, o)
			})
		}
	}
	return nil
}
