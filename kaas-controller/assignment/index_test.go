package assignment_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/epochfile"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func editAtRandom(random *rand.Rand, d *assignment.Draft) {
	states := []assignment.TopicState{assignment.Making, assignment.Live, assignment.SoftDeleted, assignment.Deleting}
	next := topic(fmt.Sprint("topic-", random.IntN(10)), 1)
	if all := d.Topics(); len(all) > 0 && random.IntN(3) > 0 {
		next = all[random.IntN(len(all))].Clone()
	}
	next.State = states[random.IntN(len(states))]
	next.Mirror.Name = []string{"", "east"}[random.IntN(2)]
	if holder, taken := d.Named(next.Name); taken && holder.ID != next.ID && next.HoldsName() || random.IntN(4) == 0 {
		d.Remove(next.ID)
	} else {
		d.Put(next)
	}
}

func TestEditedAssignmentEqualsOneMadeAtOnce(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	files := vfs.NewMem(1 << 20)
	store := open(t, files, assignment.Options{Epoch: 1})
	for range 200 {
		before := store.Current()
		a, err := store.Change(t.Context(), func(d *assignment.Draft) error {
			for range 1 + random.IntN(4) {
				editAtRandom(random, d)
			}
			return nil
		})
		must.Succeed(t, err)
		whole := assignment.With(*a, a.Topics())
		if !slices.Equal(a.Topics(), whole.Topics()) || !slices.Equal(a.NotLive(), whole.NotLive()) || !slices.Equal(a.Mirrored(), whole.Mirrored()) {
			t.Fatalf("generation %d lists other topics than With does", a.Generation)
		}
		for _, row := range slices.Concat(before.Topics(), a.Topics()) {
			got, _ := a.Named(row.Name)
			if want, _ := whole.Named(row.Name); got != want {
				t.Fatalf("generation %d: %s is held by %v, want %v", a.Generation, row.Name, got, want)
			}
			if got, found := a.Topic(row.ID); found != slices.Contains(a.Topics(), got) {
				t.Fatalf("generation %d finds a removed topic", a.Generation)
			}
		}
		stored, err := vfs.ReadFile(root(t, files), epochfile.Kind("assignment").Name(1), 1<<20)
		must.Succeed(t, err)
		want, err := whole.Encode()
		must.Succeed(t, err)
		if !bytes.Equal(stored, want) {
			t.Fatalf("the file is\n%s\nwant\n%s", stored, want)
		}
	}
}
