package users

import (
	"maps"
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

// view is this process's cache of the KafkaUser resources, by name. It combines the watch events
// with the responses to its own writes, which the watch has not delivered yet.
//
// Its goal is that deleting a KafkaUser revokes that user's access, but deleting the CRD or the
// namespace revokes nobody's. Both look alike in a watch. So a deletion starts as unchecked, and
// resources.CheckDeletions gives it a verdict. Only then is the name reported as changed.
//
// These invariants are always true:
//
//   - A name is in objects or in deletions, and never in both.
//   - An older version neither replaces a resource nor undoes a deletion. Only Distrust and
//     revokeAll discard the versions that this compares.
//   - The cached resources are immutable: callers copy one before they change it.
type view struct {
	changed func(name string) // is called with the lock held
	// declared returns the UIDs of the resources that the cluster follows, by name.
	declared func() map[string]string

	mu      sync.Mutex
	objects map[string]*v1alpha1.KafkaUser
	// deletions has the resources that were reported as deleted or are missing from a list, until a
	// new one has their name.
	deletions map[string]deletion
	reported  chan struct{} // has one element when there are new unchecked deletions
	kindGone  bool          // since the last list, the API server has said that the kind does not exist
}

// deletion is what is known of a resource that is gone.
type deletion struct {
	version string // the resource version at which it was gone
	verdict verdict
}

// verdict is what a deletion means for the user's access.
type verdict int

const (
	// unchecked means that it is not known yet whether the deletion was intentional.
	unchecked verdict = iota
	// revoked means that it was: the kind and the namespace have outlived the resource.
	revoked
	// lost means that the resource went with its kind or its namespace, and is written again.
	lost
)

var (
	_ resources.Store       = (*view)(nil)
	_ resources.KindWatcher = (*view)(nil)
)

func newView(changed func(name string)) *view {
	return &view{
		changed:   changed,
		declared:  func() map[string]string { return nil },
		reported:  make(chan struct{}, 1),
		objects:   map[string]*v1alpha1.KafkaUser{},
		deletions: map[string]deletion{},
	}
}

// Add implements resources.Store, as do the methods below.
func (v *view) Add(object any) error { return v.Update(object) }

// Update stores a resource from a watch event, or from the response to a write.
func (v *view) Update(object any) error {
	if o, ok := object.(*v1alpha1.KafkaUser); ok {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.putLocked(o)
	}
	return nil
}

// putLocked ignores a version that is older than the known one: the response to a write may arrive
// after the event that the resource was deleted.
func (v *view) putLocked(o *v1alpha1.KafkaUser) {
	if known, there := v.objects[o.Name]; there && resources.IsNewer(known.ResourceVersion, o.ResourceVersion) {
		return
	}
	if gone, there := v.deletions[o.Name]; there && resources.IsNewer(gone.version, o.ResourceVersion) {
		return
	}
	if !o.DeletionTimestamp.IsZero() { // another controller's finalizer must not keep access alive
		v.deleteLocked(o.Name, deletion{version: o.ResourceVersion})
		return
	}
	delete(v.deletions, o.Name)
	v.objects[o.Name] = o
	v.changed(o.Name)
}

// Delete records a deletion that the API server has reported.
func (v *view) Delete(object any) error {
	o, ok := object.(*v1alpha1.KafkaUser)
	if !ok {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if known, there := v.objects[o.Name]; there && resources.IsNewer(known.ResourceVersion, o.ResourceVersion) {
		return nil // it is about a former resource of this name
	}
	v.deleteLocked(o.Name, deletion{version: o.ResourceVersion})
	return nil
}

// deleteLocked stores a deletion. An unchecked one wakes the check, and any other the reconciler.
func (v *view) deleteLocked(name string, d deletion) {
	delete(v.objects, name)
	v.deletions[name] = d
	if d.verdict != unchecked {
		v.changed(name)
		return
	}
	select {
	case v.reported <- struct{}{}:
	default:
	}
}

// KindGone implements resources.KindWatcher.
func (v *view) KindGone() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.kindGone = true
}

// Replace takes a complete list. A user that it lacks was deleted while no watch was open, unless
// this process has written it since.
func (v *view) Replace(list []any, version string) error {
	declared := v.declared()
	v.mu.Lock()
	defer v.mu.Unlock()

	// The list should have every cached resource, and every declared one without a known deletion.
	missing := make(map[string]bool, len(declared))
	for name := range declared {
		if _, deleted := v.deletions[name]; !deleted {
			missing[name] = true
		}
	}
	for name := range v.objects {
		missing[name] = true
	}

	gone := deletion{version: version}
	if v.kindGone {
		gone.verdict = lost
		v.kindGone = false
	}
	for _, object := range list {
		o, ok := object.(*v1alpha1.KafkaUser)
		if !ok {
			continue
		}
		// No resource survives the deletion of its kind, so this one proves that there was none.
		if declared[o.Name] == string(o.UID) {
			gone.verdict = unchecked
		}
		delete(missing, o.Name)
		v.putLocked(o)
	}

	for name := range missing {
		cached := v.objects[name]
		writtenSince := cached != nil && resources.IsNewer(cached.ResourceVersion, version)
		if !writtenSince {
			v.deleteLocked(name, gone)
		}
	}
	return nil
}

// Resync does nothing, because the watch never asks for it.
func (v *view) Resync() error { return nil }

// Distrust makes every resource that is read next count as newer than the cached one.
func (v *view) Distrust() {
	v.mu.Lock()
	defer v.mu.Unlock()
	const oldest = "1"
	for name, o := range v.objects {
		old := o.DeepCopy()
		old.ResourceVersion = oldest
		v.objects[name] = old
	}
	for name, d := range v.deletions {
		d.version = oldest
		v.deleteLocked(name, d) // a check under way no longer recognizes it
	}
}

// touchAll reports every resource as changed.
func (v *view) touchAll() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for name := range v.objects {
		v.changed(name)
	}
}

// revokeAll treats every user as deleted. The next list brings back those that still exist.
func (v *view) revokeAll() {
	declared := v.declared()
	v.mu.Lock()
	defer v.mu.Unlock()
	names := slices.Collect(maps.Keys(declared))
	names = slices.AppendSeq(names, maps.Keys(v.objects))
	for _, name := range names {
		v.deleteLocked(name, deletion{verdict: revoked})
	}
}

// find returns the resource of a name, nil if there is none, and what is known of its deletion.
func (v *view) find(name string) (o *v1alpha1.KafkaUser, gone deletion, deleted bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	gone, deleted = v.deletions[name]
	return v.objects[name], gone, deleted
}

// unchecked returns the deletions that have no verdict yet.
func (v *view) unchecked() map[string]deletion {
	v.mu.Lock()
	defer v.mu.Unlock()
	all := maps.Clone(v.deletions)
	maps.DeleteFunc(all, func(_ string, d deletion) bool { return d.verdict != unchecked })
	return all
}

// recordVerdict records whether the deletions that unchecked has returned were intentional.
func (v *view) recordVerdict(checked map[string]deletion, intentional bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for name, d := range checked {
		if current, there := v.deletions[name]; !there || current != d {
			continue // there is a newer deletion, or a new resource
		}
		d.verdict = lost
		if intentional {
			d.verdict = revoked
		}
		v.deleteLocked(name, d)
	}
}
