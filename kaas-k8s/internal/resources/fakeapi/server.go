package fakeapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// Object is a pointer to the Go type of a kind.
type Object[T any] interface {
	*T
	client.Object
	DeepCopy() *T
}

// Server is the API for one kind of resource in one namespace. It is safe for concurrent use.
type Server[T any, O Object[T]] struct {
	client.WithWatch // nil: what is missing here is not used

	resource schema.GroupResource

	mu        sync.Mutex
	version   int
	made      int
	objects   map[string]O
	history   []watch.Event
	compacted int // no watch can begin before this version
	watchers  map[*watcher[T, O]]bool
	refusal   error // of everything
	ending    error // of creations
	events    []corev1.Event
	writes    int
	refused   int // calls
	// old is what a list gets that asks for any version; nil: what there is.
	old client.ObjectList
}

// New returns a server without resources. resource is what the kind is called in paths, such as
// kafkatopics.
func New[T any, O Object[T]](resource string) *Server[T, O] {
	return &Server[T, O]{
		resource: schema.GroupResource{Group: v1alpha1.Group, Resource: resource},
		objects:  map[string]O{}, watchers: map[*watcher[T, O]]bool{},
	}
}

type watcher[T any, O Object[T]] struct {
	server *Server[T, O]
	from   int // version
	result chan watch.Event
}

func (w *watcher[T, O]) ResultChan() <-chan watch.Event { return w.result }

func (w *watcher[T, O]) Stop() {
	w.server.mu.Lock()
	defer w.server.mu.Unlock()
	delete(w.server.watchers, w)
}

func (s *Server[T, O]) endWatchesLocked() {
	for w := range s.watchers {
		close(w.result)
	}
	clear(s.watchers)
}

// changeLocked gives an object its next version and reports it.
func (s *Server[T, O]) changeLocked(kind watch.EventType, o O, silent bool) {
	s.version++
	o.SetResourceVersion(strconv.Itoa(s.version))
	if kind == watch.Deleted {
		delete(s.objects, o.GetName())
	} else {
		s.objects[o.GetName()] = o
	}
	if silent {
		return
	}
	event := watch.Event{Type: kind, Object: o}
	s.history = append(s.history, event)
	for w := range s.watchers {
		if s.version > w.from {
			w.result <- watch.Event{Type: kind, Object: O(o.DeepCopy())}
		}
	}
}

// refusedLocked is the error of a call while calls fail.
func (s *Server[T, O]) refusedLocked() error {
	if s.refusal != nil {
		s.refused++
	}
	return s.refusal
}

// List implements client.Reader.
func (s *Server[T, O]) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.refusedLocked(); err != nil {
		return err
	}
	asked := (&client.ListOptions{Raw: &metav1.ListOptions{}}).ApplyOptions(options)
	if version, _ := strconv.Atoi(asked.Raw.ResourceVersion); version > s.version {
		return apierrors.NewInternalError(errors.New("required revision is a future revision"))
	}
	if s.old != nil && asked.Raw.ResourceVersion == "0" {
		reflect.ValueOf(list).Elem().Set(reflect.ValueOf(s.old.DeepCopyObject()).Elem())
		return nil
	}
	list.SetResourceVersion(strconv.Itoa(s.version))
	var items []runtime.Object
	for _, name := range slices.Sorted(maps.Keys(s.objects)) {
		items = append(items, O(s.objects[name].DeepCopy()))
	}
	return meta.SetList(list, items)
}

// Watch implements client.WithWatch.
func (s *Server[T, O]) Watch(_ context.Context, _ client.ObjectList, options ...client.ListOption) (watch.Interface, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.refusedLocked(); err != nil {
		return nil, err
	}
	from, err := strconv.Atoi((&client.ListOptions{}).ApplyOptions(options).Raw.ResourceVersion)
	if err != nil {
		return nil, err
	}
	if from < s.compacted {
		return nil, apierrors.NewResourceExpired("too old")
	}
	w := &watcher[T, O]{server: s, from: from, result: make(chan watch.Event, 10_000)}
	for _, event := range s.history {
		if o := event.Object.(O); versionOf(o) > from {
			w.result <- watch.Event{Type: event.Type, Object: O(o.DeepCopy())}
		}
	}
	s.watchers[w] = true
	return w, nil
}

func versionOf(o client.Object) int {
	version, _ := strconv.Atoi(o.GetResourceVersion())
	return version
}

// Create implements client.Writer, as the next ones do. Events are always taken.
func (s *Server[T, O]) Create(_ context.Context, object client.Object, options ...client.CreateOption) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if event, ok := object.(*corev1.Event); ok {
		s.events = append(s.events, *event)
		return nil
	}
	if err := s.refusedLocked(); err != nil {
		return err
	}
	if s.ending != nil {
		return s.ending
	}
	if asked := (&client.CreateOptions{}).ApplyOptions(options); len(asked.DryRun) > 0 {
		return nil
	}
	s.writes++
	o := object.(O)
	if s.objects[o.GetName()] != nil {
		return apierrors.NewAlreadyExists(s.resource, o.GetName())
	}
	o.SetUID(s.uidLocked())
	o.SetGeneration(1)
	o.SetCreationTimestamp(metav1.NewTime(time.Now().Truncate(time.Second)))
	part(o, "Status").SetZero()
	kept := O(o.DeepCopy())
	s.changeLocked(watch.Added, kept, false)
	*o = *kept.DeepCopy()
	return nil
}

func (s *Server[T, O]) uidLocked() types.UID {
	s.made++
	return types.UID(fmt.Sprintf("uid-%d", s.made))
}

// part is Spec or Status of an object.
func part(o any, name string) reflect.Value { return reflect.ValueOf(o).Elem().FieldByName(name) }

// Delete honors a precondition of the UID.
func (s *Server[T, O]) Delete(_ context.Context, object client.Object, options ...client.DeleteOption) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.refusedLocked(); err != nil {
		return err
	}
	s.writes++
	o := s.objects[object.GetName()]
	if o == nil {
		return apierrors.NewNotFound(s.resource, object.GetName())
	}
	asked := (&client.DeleteOptions{}).ApplyOptions(options)
	if asked.Preconditions != nil && asked.Preconditions.UID != nil && *asked.Preconditions.UID != o.GetUID() {
		return apierrors.NewConflict(s.resource, o.GetName(), nil)
	}
	s.changeLocked(watch.Deleted, O(o.DeepCopy()), false)
	return nil
}

// patch applies what a client wants an object to be, if its patch names the present version.
func (s *Server[T, O]) patch(object client.Object, patch client.Patch, change func(o, wanted O)) error {
	data, err := patch.Data(object)
	if err != nil {
		return err
	}
	var locked metav1.PartialObjectMetadata
	if err := json.Unmarshal(data, &locked); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.refusedLocked(); err != nil {
		return err
	}
	s.writes++
	now := s.objects[object.GetName()]
	if now == nil {
		return apierrors.NewNotFound(s.resource, object.GetName())
	}
	if locked.ResourceVersion != now.GetResourceVersion() {
		return apierrors.NewConflict(s.resource, now.GetName(), fmt.Errorf("version %q, not %q", now.GetResourceVersion(), locked.ResourceVersion))
	}
	next := O(now.DeepCopy())
	change(next, O(object.(O).DeepCopy()))
	if !reflect.DeepEqual(part(now, "Spec").Interface(), part(next, "Spec").Interface()) {
		next.SetGeneration(next.GetGeneration() + 1)
	}
	s.changeLocked(watch.Modified, next, false)
	*object.(O) = *next.DeepCopy()
	return nil
}

// Patch changes spec, annotations and labels, if it names the present version.
func (s *Server[T, O]) Patch(_ context.Context, object client.Object, patch client.Patch, _ ...client.PatchOption) error {
	return s.patch(object, patch, func(o, wanted O) {
		part(o, "Spec").Set(part(wanted, "Spec"))
		o.SetAnnotations(wanted.GetAnnotations())
		o.SetLabels(wanted.GetLabels())
	})
}

// Status has only Patch, which changes the status.
func (s *Server[T, O]) Status() client.SubResourceWriter { return statusWriter[T, O]{server: s} }

type statusWriter[T any, O Object[T]] struct {
	client.SubResourceWriter // nil
	server                   *Server[T, O]
}

func (w statusWriter[T, O]) Patch(_ context.Context, object client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
	return w.server.patch(object, patch, func(o, wanted O) { part(o, "Status").Set(part(wanted, "Status")) })
}
