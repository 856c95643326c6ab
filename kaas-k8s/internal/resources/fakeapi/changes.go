package fakeapi

// What people do, and what happens to clusters.

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Find returns nil for an object that is not there.
func (s *Server[T, O]) Find(name string) O {
	s.mu.Lock()
	defer s.mu.Unlock()
	return O(s.objects[name].DeepCopy())
}

// Edit changes an object as kubectl does.
func (s *Server[T, O]) Edit(name string, change func(o O)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := O(s.objects[name].DeepCopy())
	change(next)
	next.SetGeneration(next.GetGeneration() + 1)
	s.changeLocked(watch.Modified, next, false)
}

// Lose removes an object while no watch is open, and the history with it. replacement, unless it is
// nil, is there with another UID then.
func (s *Server[T, O]) Lose(name string, replacement O) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changeLocked(watch.Deleted, O(s.objects[name].DeepCopy()), true)
	if replacement != nil {
		replacement.SetUID(s.uidLocked())
		s.changeLocked(watch.Added, replacement, true)
	}
	s.history, s.compacted = nil, s.version
	for w := range s.watchers {
		w.result <- watch.Event{Type: watch.Error, Object: &apierrors.NewResourceExpired("too old").ErrStatus}
	}
	s.endWatchesLocked()
}

// Restore makes everything as it was in a backup, with the versions of then.
func (s *Server[T, O]) Restore(backup client.ObjectList) error {
	items, err := meta.ExtractList(backup.DeepCopyObject())
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.version, _ = strconv.Atoi(backup.GetResourceVersion())
	s.objects, s.history, s.compacted = map[string]O{}, nil, 0
	for _, item := range items {
		o := item.(O)
		s.objects[o.GetName()] = o
	}
	s.endWatchesLocked()
	return nil
}

// Age gives an old list to a client that asks for any version, and forgets what happened since.
func (s *Server[T, O]) Age(old client.ObjectList) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.old, s.history = old, nil
}

// DeleteKind does what deleting the CRD does. This API server refuses new objects only after a
// delay, as one of several may that has not heard of it.
func (s *Server[T, O]) DeleteKind(delay time.Duration) {
	s.mu.Lock()
	for _, name := range slices.Sorted(maps.Keys(s.objects)) {
		s.changeLocked(watch.Deleted, O(s.objects[name].DeepCopy()), false)
	}
	s.mu.Unlock()
	time.Sleep(delay)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ending = apierrors.NewMethodNotSupported(s.resource, "create")
	s.refusal = apierrors.NewGenericServerResponse(404, "get", schema.GroupResource{}, "", "", 0, true)
	s.endWatchesLocked()
}

// Refuse makes every call fail; nil ends that.
func (s *Server[T, O]) Refuse(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refusal, s.ending = err, nil
	if err != nil {
		s.endWatchesLocked()
	}
}

// Refused counts the calls that Refuse has made fail.
func (s *Server[T, O]) Refused() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refused
}

// Told reports whether there is an event with this reason and text.
func (s *Server[T, O]) Told(reason, text string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.events, func(e corev1.Event) bool { return e.Reason == reason && strings.Contains(e.Message, text) })
}

// ForgetEvents is what API servers do after an hour.
func (s *Server[T, O]) ForgetEvents() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events = nil
}

// Writes counts all that was written, or was meant to be.
func (s *Server[T, O]) Writes() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writes
}
