package topics

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

// view is what this process knows of the resources: the watch events, and its own writes that the
// watch has not delivered yet. It is the store of a client-go reflector, which calls Delete only
// for a deletion that the API server has reported; a resource that is missing from a list shows in
// Replace.
//
// Its resources are immutable: callers copy one before they change it.
type view struct {
	changed func(topic string) // is called with the lock held

	mu        sync.Mutex
	complete  chan struct{} // closed after the first list
	answered  atomic.Bool   // the API server has sent a list, or said that the CRD is missing
	objects   map[string]*v1alpha1.KafkaTopic
	topics    map[string]map[string]bool      // names of the objects that name a topic
	removed   map[types.UID]bool              // by this process, and not reported yet
	lost      map[string]*v1alpha1.KafkaTopic // by topic: what vanished unobserved; nil: unknown
	deletions map[types.UID]*deletion         // that were reported and are not applied yet
	reported  chan struct{}                   // of capacity 1: there are new deletions
}

func newView(changed func(topic string)) *view {
	return &view{
		changed: changed, complete: make(chan struct{}), reported: make(chan struct{}, 1),
		objects: map[string]*v1alpha1.KafkaTopic{}, topics: map[string]map[string]bool{},
		removed: map[types.UID]bool{}, lost: map[string]*v1alpha1.KafkaTopic{}, deletions: map[types.UID]*deletion{},
	}
}

// topicOf is the topic that a resource is about. It is the one that it was made for: a name that
// was changed since, which the resource's schema forbids, must not orphan its topic.
func topicOf(o *v1alpha1.KafkaTopic) string { return cmp.Or(o.Status.TopicName, o.TopicName()) }

// Add implements cache.ReflectorStore, as do the methods below.
func (v *view) Add(object any) error { return v.Update(object) }

// Update stores a resource from a watch event, or from the response to a write.
func (v *view) Update(object any) error {
	if o, ok := object.(*v1alpha1.KafkaTopic); ok {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.putLocked(o)
	}
	return nil
}

func (v *view) putLocked(o *v1alpha1.KafkaTopic) {
	if known, there := v.objects[o.Name]; v.removed[o.UID] || there && resources.IsNewer(known.ResourceVersion, o.ResourceVersion) {
		return
	}
	if gone, there := v.deletions[o.UID]; there && resources.IsNewer(gone.object.ResourceVersion, o.ResourceVersion) {
		return // the answer to a write, after the report of a deletion that followed it
	}
	v.dropLocked(o.Name)
	topic := topicOf(o)
	v.objects[o.Name] = o
	if v.topics[topic] == nil {
		v.topics[topic] = map[string]bool{}
	}
	v.topics[topic][o.Name] = true
	delete(v.lost, topic)
	v.changed(topic)
}

func (v *view) dropLocked(name string) {
	o, there := v.objects[name]
	if !there {
		return
	}
	topic := topicOf(o)
	delete(v.objects, name)
	if delete(v.topics[topic], name); len(v.topics[topic]) == 0 {
		delete(v.topics, topic)
	}
	v.changed(topic)
}

// Delete records a deletion that the API server has reported.
func (v *view) Delete(object any) error {
	o, ok := object.(*v1alpha1.KafkaTopic)
	if !ok {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if known, there := v.objects[o.Name]; there && known.UID == o.UID {
		v.dropLocked(o.Name)
	}
	if v.removed[o.UID] {
		delete(v.removed, o.UID)
		return nil
	}
	v.deletions[o.UID] = &deletion{object: o, heirs: v.namingLocked(topicOf(o))}
	select {
	case v.reported <- struct{}{}:
	default:
	}
	return nil
}

// Replace stores a complete list. It keeps resources that this process has written since.
func (v *view) Replace(list []any, version string) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	listed := make(map[string]bool, len(list))
	for _, object := range list {
		if o, ok := object.(*v1alpha1.KafkaTopic); ok {
			listed[o.Name] = true
			v.putLocked(o)
		}
	}
	for name, o := range v.objects {
		if !listed[name] && !resources.IsNewer(o.ResourceVersion, version) {
			v.dropLocked(name)
			v.lost[topicOf(o)] = o
		}
	}
	v.answered.Store(true)
	select {
	case <-v.complete:
	default:
		close(v.complete)
	}
	return nil
}

// KindGone implements resources.KindWatcher: without the CRD, no resource can name missing data.
func (v *view) KindGone() { v.answered.Store(true) }

// Distrust is part of resources.Store.
func (v *view) Distrust() {
	v.mu.Lock()
	defer v.mu.Unlock()
	aged := func(o *v1alpha1.KafkaTopic) *v1alpha1.KafkaTopic {
		old := o.DeepCopy()
		old.ResourceVersion = "1"
		return old
	}
	for name, o := range v.objects {
		v.objects[name] = aged(o)
	}
	for uid, d := range v.deletions {
		v.deletions[uid] = &deletion{object: aged(d.object), heirs: d.heirs, meant: d.meant}
	}
}

// Resync is never asked for.
func (v *view) Resync() error { return nil }

// remove forgets a resource that this process has deleted.
func (v *view) remove(o *v1alpha1.KafkaTopic) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if known, there := v.objects[o.Name]; there && known.UID == o.UID {
		v.dropLocked(o.Name)
		v.removed[o.UID] = true // reports of changes before the deletion may still come
	}
}

// lose notes that a topic's resource disappeared while no watch was open.
func (v *view) lose(topic string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if _, known := v.lost[topic]; !known {
		v.lost[topic] = nil
	}
}

// former is what the resource of a topic was before it was lost; nil when that is unknown.
func (v *view) former(topic string) (o *v1alpha1.KafkaTopic, wasLost bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	o, wasLost = v.lost[topic]
	return o, wasLost
}

// named finds a resource by its own name.
func (v *view) named(name string) (*v1alpha1.KafkaTopic, bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	o, there := v.objects[name]
	return o, there
}

// namingLocked returns the resources that name a topic, in order of precedence. An unmanaged one
// gives way to all others.
func (v *view) namingLocked(topic string) []*v1alpha1.KafkaTopic {
	all := make([]*v1alpha1.KafkaTopic, 0, len(v.topics[topic]))
	for name := range v.topics[topic] {
		all = append(all, v.objects[name])
	}
	rank := func(o *v1alpha1.KafkaTopic) int {
		if v1alpha1.IsUnmanaged(o) {
			return 1
		}
		return 0
	}
	slices.SortFunc(all, func(a, b *v1alpha1.KafkaTopic) int {
		return cmp.Or(rank(a)-rank(b), a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
	})
	return all
}
