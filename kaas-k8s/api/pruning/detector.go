package pruning

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/cache"
)

// Recheck is how often a resource with lost fields has to be checked to stay in Detector.Problem.
const Recheck = 30 * time.Second

const (
	// A resource that was not checked for maxAge is forgotten, as is the oldest beyond maxKnown.
	maxKnown = 100_000
	maxAge   = 30 * 24 * time.Hour
	maxNamed = 5
)

// ErrChanged means that the API server has another spec than the resource that was checked.
var ErrChanged = errors.New("the resource has changed since it was read")

// Fields are paths such as spec.secretNamespaces, sorted.
type Fields []string

// Has reports whether a field directly below spec, or a part of it, is among the fields.
func (f Fields) Has(name string) bool { return len(f.Except(name)) < len(f) }

// Except leaves out the named fields directly below spec, and their parts.
func (f Fields) Except(names ...string) Fields {
	return slices.DeleteFunc(slices.Clone(f), func(path string) bool {
		name, _, _ := strings.Cut(strings.TrimPrefix(path, "spec."), ".")
		return slices.Contains(names, name)
	})
}

// Detector checks the resources of any kinds and namespaces. It is safe for concurrent use. A nil
// Detector finds nothing.
type Detector struct {
	read     func(ctx context.Context, kind, namespace, name string) (*unstructured.Unstructured, error)
	complete *cache.LRUExpireCache // the outline of each resource when it last had all fields

	mu   sync.Mutex
	lost map[string]loss
}

// outline is what pruning changes in one generation of a resource.
type outline struct {
	uid        types.UID
	generation int64
	sizes      map[string]int // of the fields directly below spec, in JSON
	omitted    Fields         // managed, but absent from the Go type's JSON, as false and "" are
}

type loss struct {
	fields  Fields
	checked time.Time
}

// New returns a Detector. read gets a resource of the group kaas.rs from the API server. It is
// called only for a resource that has lost fields, and once for a spec that has an empty value.
func New(read func(ctx context.Context, kind, namespace, name string) (*unstructured.Unstructured, error)) *Detector {
	return &Detector{read: read, complete: cache.NewLRUExpireCache(maxKnown), lost: map[string]loss{}}
}

// Check returns the fields that a resource has lost. o points to a type of v1alpha1, and has its
// managed fields. The error wraps ErrChanged or that of reading the resource.
func (d *Detector) Check(ctx context.Context, o metav1.Object) (Fields, error) {
	if d == nil {
		return nil, nil
	}
	kind := reflect.TypeOf(o).Elem().Name()
	key := kind + " " + o.GetNamespace() + "/" + o.GetName()
	spec, err := specOf(o)
	if err != nil {
		return nil, fmt.Errorf("read the spec of %s: %w", key, err)
	}
	now := outline{uid: o.GetUID(), generation: o.GetGeneration(), sizes: sizesOf(spec), omitted: absent(o, spec)}
	cached, _ := d.complete.Get(key)
	before, _ := cached.(outline)
	if before.uid != now.uid || before.generation != now.generation {
		before = outline{}
	}
	var lost Fields
	if len(now.omitted) > 0 && !slices.Equal(now.omitted, before.omitted) {
		if lost, err = d.confirm(ctx, kind, o, spec); err != nil {
			return nil, fmt.Errorf("check the fields of %s: %w", key, err)
		}
	}
	for name, size := range before.sizes {
		if now.sizes[name] < size && !lost.Has(name) {
			lost = append(lost, "spec."+name)
		}
	}
	slices.Sort(lost)
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(lost) > 0 {
		d.lost[key] = loss{lost, time.Now()}
		return lost, nil
	}
	delete(d.lost, key)
	d.complete.Add(key, now, maxAge)
	return nil, nil
}

// confirm tells lost fields from those that the Go type omits or does not know.
func (d *Detector) confirm(ctx context.Context, kind string, o metav1.Object, spec map[string]any) (Fields, error) {
	stored, err := d.read(ctx, kind, o.GetNamespace(), o.GetName())
	if err != nil {
		return nil, err
	}
	// The version does not tell: it stays the same when the CRD returns.
	typed := reflect.New(reflect.TypeOf(o).Elem()).Interface()
	if err := convert(stored.Object, typed); err != nil {
		return nil, err
	}
	if current, err := specOf(typed); err != nil || !reflect.DeepEqual(current, spec) {
		return nil, errors.Join(err, ErrChanged)
	}
	return absent(stored, stored.Object["spec"]), nil
}

// Problem names the resources that have lost fields, and the remedy. It is empty if there are none.
func (d *Detector) Problem() string {
	if d == nil {
		return ""
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.lost, func(_ string, l loss) bool { return time.Since(l.checked) > 2*Recheck }) // deleted since
	if len(d.lost) == 0 {
		return ""
	}
	var named []string
	for _, key := range slices.Sorted(maps.Keys(d.lost))[:min(len(d.lost), maxNamed)] {
		named = append(named, fmt.Sprintf("%s has lost %.200q", key, strings.Join(d.lost[key].fields, ", ")))
	}
	if more := len(d.lost) - maxNamed; more > 0 {
		named = append(named, fmt.Sprintf("%d more resources have lost fields", more))
	}
	return strings.Join(named, "; ") + ". An older CRD drops these fields, so their last values stay in force: " +
		"apply the CRDs of this version, and then the manifests of the resources that are still listed"
}
