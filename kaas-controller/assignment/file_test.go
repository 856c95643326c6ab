package assignment_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestWrongLetterInATopicName(t *testing.T) {
	files := vfs.NewMem(0)
	_, err := open(t, files, assignment.Options{Epoch: 1}).Change(t.Context(), add(topic("orders", 1)))
	must.Succeed(t, err)
	dir := root(t, files)
	data, err := vfs.ReadFile(dir, "assignment.00000001.json", 1<<20)
	must.Succeed(t, err)
	must.Succeed(t, vfs.WriteFileAtomic(dir, "assignment.00000001.json", bytes.Replace(data, []byte("orders"), []byte("orderr"), 1)))
	if _, err := assignment.Read(dir); !errors.As(err, new(*storage.CorruptionError)) {
		t.Errorf("got %v, want a CorruptionError", err)
	}
}

func TestLostAssignmentIsNotReplacedByAnOlderOrEmptyOne(t *testing.T) {
	for _, older := range []bool{true, false} {
		files := vfs.NewMem(0)
		if older {
			open(t, files, assignment.Options{Epoch: 1})
		}
		dir := root(t, files)
		must.Succeed(t, vfs.WriteFileAtomic(dir, "users.00000002.json", []byte(`{"version":1}`)))
		_, err := assignment.Open(dir, assignment.Options{Epoch: 3})
		var damage *storage.CorruptionError
		if !errors.As(err, &damage) {
			t.Fatalf("with an older file: %t: got %v, want a CorruptionError", older, err)
		}
		must.Succeed(t, vfs.WriteFileAtomic(dir, damage.File, []byte(`{"version":1}`))) // as the message advises
		open(t, files, assignment.Options{Epoch: 4})
	}
}

func TestFileHasMirrorTopicsAndTheNewestVersion(t *testing.T) {
	files, row := vfs.NewMem(0), topic("orders", 1)
	store, dir := open(t, files, assignment.Options{Epoch: 1}), root(t, files)
	for _, mirror := range []assignment.Mirror{{Name: "old", State: assignment.Following, SourceID: [16]byte{7}}, {}} {
		row = row.Clone()
		row.Mirror = mirror
		_, err := store.Change(t.Context(), func(d *assignment.Draft) error { d.Put(row); return nil })
		must.Succeed(t, err)
		data, err := vfs.ReadFile(dir, "assignment.00000001.json", 1<<20)
		must.Succeed(t, err)
		if read, err := assignment.Read(dir); err != nil || read.Topics()[0].Mirror != mirror || !bytes.HasPrefix(data, []byte(`{"version":2,`)) {
			t.Errorf("with %+v: %s, %v", mirror, data, err)
		}
	}
}
