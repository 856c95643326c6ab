package damage

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// cell is one damage to one file or directory.
type cell struct {
	kind         kind
	damage, stop string
	paths        []string // that it can choose from

	// These are set when it is played.
	path     string
	position int
	before   image
}

func (c cell) String() string { return c.kind.name + "/" + c.damage + "/" + c.stop }

// matrix is a populated data directory, and what brokers show of it without damage.
type matrix struct {
	*history
	seed  uint64
	sound map[string]facts // by stop
}

func TestDamage(t *testing.T) {
	harness.NeedKaas(t)
	m := newMatrix(t)
	for _, c := range m.cells(t) {
		t.Run(c.String(), func(t *testing.T) { m.play(t, c) })
	}
	for _, stop := range stops {
		t.Run("copy without empty directories/"+stop, func(t *testing.T) { m.expectWhole(t, stop, m.images[stop].withoutEmpty(false)) })
		t.Run("copy without empty files/"+stop, func(t *testing.T) { m.expectWhole(t, stop, m.images[stop].withoutEmpty(true)) })
	}
	t.Run("remedy/cluster id", m.rebuildAfter("cluster.json"))
	t.Run("remedy/coordinator directory", m.rebuildAfter("__coordinator"))
}

func newMatrix(t *testing.T) *matrix {
	m := &matrix{seed: harness.Seed(t), sound: map[string]facts{}}
	cryptotest.SetGlobalRandom(t, m.seed)
	synctest.Test(t, func(t *testing.T) { m.history = populate(t, m.seed) })
	if size := m.images[kill].segmentBytes(clicks); size > 5*recordSize {
		t.Fatalf("the kill discards no write buffer: the segments of %s have %d bytes", clicks, size)
	}
	for _, stop := range stops {
		seen, log := m.observe(t, m.images[stop])
		m.sound[stop] = seen
		want := maps.Clone(seen)
		maps.Copy(want, m.acknowledged)
		want["offset of a retried record"], want["a new producer id is unused"] = fact{value: "0"}, fact{value: "true"}
		if wrong, failed := compare(seen, want); len(wrong)+len(failed) > 0 {
			t.Fatalf("after a %s, without damage: %q %v\n%s", stop, wrong, failed, log)
		}
	}
	return m
}

// cells returns every cell with TIER=nightly, and otherwise two of each kind, and those of a
// journal that is the only copy of buffered records.
func (m *matrix) cells(t *testing.T) (all []cell) {
	found := map[string]map[string][]string{}
	for _, stop := range stops {
		found[stop] = classify(t, m.images[stop])
	}
	for _, k := range kinds {
		var cells []cell
		for _, damage := range damages {
			for _, stop := range stops {
				paths := slices.DeleteFunc(slices.Clone(found[stop][k.name]), func(name string) bool { return !m.allows(damage, stop, name) })
				if len(paths) > 0 {
					cells = append(cells, cell{kind: k, damage: damage, stop: stop, paths: paths})
				}
			}
		}
		if len(cells) == 0 && !k.transient {
			t.Errorf("the workload leaves no %s", k.name)
		}
		if !testtier.Long() {
			m.random(k.name).Shuffle(len(cells), func(i, j int) { cells[i], cells[j] = cells[j], cells[i] })
			sampled := min(2, len(cells))
			cells = append(cells[:sampled], slices.DeleteFunc(cells[sampled:], func(c cell) bool { return !c.is(journalFile) || c.stop != kill })...)
		}
		all = append(all, cells...)
	}
	return all
}

func (m *matrix) allows(damage, stop, name string) bool {
	if older, replaces := m.earlier[damage]; replaces {
		return m.images[stop].differsIn(older, name)
	}
	return m.images[stop].allows(damage, name)
}

// random depends on nothing but the seed and its purpose, so that a cell can be played alone.
func (m *matrix) random(purpose string) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte(purpose))
	return rand.New(rand.NewPCG(m.seed, h.Sum64()))
}

func (m *matrix) play(t *testing.T, c cell) {
	random := m.random(c.String())
	c.before, c.path = m.images[c.stop], c.paths[random.IntN(len(c.paths))]
	var after image
	if older, replaces := m.earlier[c.damage]; replaces {
		after = c.before.withOlder(older, c.path)
	} else {
		after, c.position = c.before.damaged(c.damage, c.path, random)
	}
	seen, log := m.observe(t, after)
	wrong, failed := compare(seen, m.sound[c.stop])
	what := fmt.Sprintf("%s at byte %d", c.path, c.position)
	switch loss := undetectable(c, wrong); {
	case errors.Is(errors.Join(failed...), errServed):
		t.Errorf("%s:\n%v\nthe broker says:\n%.3000s", what, errors.Join(failed...), log)
	case len(wrong) > 0 && loss != "":
		t.Logf("undetectable: %s: %s", loss, what)
	case len(wrong) > 0:
		t.Errorf("%s: wrong without an error:\n%s\nthe broker says:\n%.3000s", what, strings.Join(wrong, "\n"), log)
	case len(failed) == 0:
		t.Logf("whole: %s", what)
	case c.kind.blames(log, c.path):
		t.Logf("named error: %s: %v", what, failed[0])
		synctest.Test(t, func(t *testing.T) { m.repairAfterAKill(t, c, after) })
	default:
		t.Errorf("%s: no warning names it:\n%v\nthe broker says:\n%.3000s", what, errors.Join(failed...), log)
	}
}

func (m *matrix) expectWhole(t *testing.T, stop string, copied image) {
	seen, log := m.observe(t, copied)
	if wrong, failed := compare(seen, m.sound[stop]); len(wrong)+len(failed) > 0 {
		t.Errorf("%q %v\nthe broker says:\n%.3000s", wrong, failed, log)
	}
}

// observe starts a broker on an image, reads and writes. A second broker then shows whether a change
// of the ACLs has lasted.
func (m *matrix) observe(t *testing.T, i image) (seen facts, said string) {
	seen, log := facts{}, &warnings{}
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // lets abandoned file calls and connections end too
		time.Sleep(time.Until(m.ended))
		on := i.inMemory(t)
		run := func(work func(*running)) {
			r, err := start(on, log)
			if err != nil {
				seen["start"] = fact{err: err}
				fmt.Fprintln(log, err)
				return
			}
			defer r.finish(log)
			work(r)
		}
		run(func(r *running) {
			maps.Copy(seen, r.read())
			maps.Copy(seen, r.resume(m.history))
			r.expectProblemIfFailed(t, seen)
		})
		if cmp.Or(seen["start"].err, seen["a new ACL"].err) == nil {
			run(func(r *running) { seen.add("ACLs after a restart", r.acls) })
		}
	})
	return seen, log.String()
}

// compare returns the facts that differ without an error, and the errors of the others.
func compare(seen, want facts) (wrong []string, failed []error) {
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		if got := seen[name]; got.err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", name, got.err))
		} else if got.value != want[name].value {
			wrong = append(wrong, fmt.Sprintf("%s: got %.400s, want %.400s", name, got.value, want[name].value))
		}
	}
	return wrong, failed
}
