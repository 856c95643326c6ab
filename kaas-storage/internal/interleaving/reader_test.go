package interleaving

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
)

// turn lets an owner run until its next call contains a text, or for "" until it is done.
type turn struct{ owner, until string }

// inTurns follows the turns, and then any order. The owner "crash" is the first loss that is offered.
func inTurns(turns []turn) chooser {
	return func(_ *world, options []option) int {
		for ; len(turns) > 0; turns = turns[1:] {
			now := turns[0]
			i := slices.IndexFunc(options, func(o option) bool {
				return o.loss != nil && now.owner == "crash" || o.call != nil && o.call.owner.name == now.owner
			})
			if i >= 0 && options[i].loss != nil {
				turns = turns[1:]
				return i
			}
			if i >= 0 && (now.until == "" || !strings.Contains(options[i].call.text, now.until)) {
				return i
			}
		}
		return 0
	}
}

// withReader adds a third process, which reads that many times.
func withReader(name string, prelude, old, taker []Step, reads int) Plan {
	p := twoOwners()
	p.Name, p.Prelude = name, prelude
	p.Owners[0].Steps, p.Owners[1].Steps = old, taker
	p.Owners = append(p.Owners, OwnerPlan{"reader", "3", slices.Repeat([]Step{Read()}, reads)})
	return p
}

// checkpointed ends steps with a checkpoint that keeps the leadership.
func checkpointed(steps ...Step) []Step {
	return slices.Concat([]Step{Take(), Append(0)}, steps, []Step{Checkpoint()})
}

func appends(n int) []Step { return slices.Repeat([]Step{Append(0)}, n) }

// The first transaction of transactor 0 has one batch, and is aborted.
func aborting() []Step { return []Step{Transact(0), Transact(0)} }

func readerPrograms() []Plan {
	compaction := withReader("compaction", checkpointed(appends(5)...), []Step{Compact()}, nil, 1)
	compaction.Config = compactedSegments()
	// The first segment has the last record of a key, which stays.
	survivor := withReader("surviving record", checkpointed(Append(0), Append(1), Append(Plain), Append(1)), []Step{Compact()}, nil, 1)
	survivor.Config = compactedSegments()
	twice := withReader("two compactions", checkpointed(slices.Concat(aborting(), appends(4))...),
		slices.Concat([]Step{Compact()}, appends(3), []Step{Compact()}), nil, 1)
	twice.Config = compactedSegments()
	return []Plan{
		withReader("roll", checkpointed(), append(appends(4), Checkpoint()), nil, 1),
		withReader("deletion", checkpointed(appends(5)...), []Step{DeleteRecords(1)}, nil, 1),
		withReader("takeover", append(checkpointed(appends(2)...), appends(2)...), nil, []Step{Take(), Checkpoint()}, 1),
		withReader("transactions", checkpointed(slices.Concat(aborting(), []Step{Append(0), Transact(1), Append(0)})...), nil, nil, 1),
		oldPages(withReader("stale pages", checkpointed(appends(3)...), nil, nil, 1)),
		compaction, survivor, twice,
	}
}

// The other owners run to their end before each file call of a reader in turn.
func TestReaderPrograms(t *testing.T) {
	for _, plan := range readerPrograms() {
		t.Run(strings.Split(plan.Name, ",")[0], func(t *testing.T) {
			t.Parallel()
			read := 0
			for calls, done := 0, false; !done; calls++ {
				synctest.Test(t, func(t *testing.T) {
					left, others := calls, inTurns([]turn{{"old", ""}, {"taker", ""}})
					out := run(plan, func(w *world, options []option) int {
						i := slices.IndexFunc(options, func(o option) bool { return o.call.owner.name == "reader" })
						if left--; left >= 0 && i >= 0 {
							return i
						}
						done = done || left >= 0
						return others(w, options)
					})
					if out.verdict != nil {
						t.Fatal(out)
					}
					done, read = done || left > 0, read+out.recordsRead
				})
				if t.Failed() {
					return
				}
			}
			if read == 0 {
				t.Error("no record was read")
			}
		})
	}
}

func TestReaderSchedules(t *testing.T) {
	unsynced := withReader("", checkpointed(), []Step{Append(1)}, []Step{Take(), Append(Plain)}, 1)
	unsynced.Config.SegmentBytes, unsynced.Crashes = 2000, 1
	for name, c := range map[string]struct {
		plan  Plan
		turns []turn
		read  int
	}{
		"unsynced record": {unsynced, []turn{{"old", "sync"}, {"reader", ""}, {"crash", ""}, {"taker", ""}, {"old", ""}}, 1},
		"copied tail": {
			withReader("", append(checkpointed(), Transact(0)), nil, []Step{Take()}, 1),
			[]turn{{"taker", ""}, {"reader", ""}},
			1,
		},
		"late manifest": {
			withReader("", slices.Concat(checkpointed(), []Step{Handover(), Take()}, appends(2)), []Step{Handover()}, []Step{Take()}, 2),
			[]turn{{"old", "rename"}, {"taker", "rename"}, {"old", ""}, {"reader", "list"}, {"reader", "* read"}, {"taker", ""}, {"reader", ""}},
			3,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if out := run(c.plan, inTurns(c.turns)); out.verdict != nil || out.recordsRead != c.read {
					t.Fatalf("%d records were read, want %d: %v", out.recordsRead, c.read, out)
				}
			})
		})
	}
}

// The programs of TestRandomSchedules with more checkpoints, and with a reader on one of their clients.
func TestReaderInRandomSchedules(t *testing.T) {
	seeds, read, first := uint64(200), 0, number(t, "KAAS_SEED", 1)
	if testtier.Short() {
		seeds = 60
	}
	if testtier.Long() {
		seeds = 3000
	}
	seeds = number(t, "KAAS_SEEDS", seeds)
	for seed := first; seed < first+seeds; seed++ {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 6))
			plan, choose := randomPlan(seed)
			plan.Prelude = append(plan.Prelude, Checkpoint())
			for i := range plan.Owners {
				steps := &plan.Owners[i].Steps
				for _, step := range []Step{Checkpoint(), Read(), Checkpoint()} {
					*steps = slices.Insert(*steps, random.IntN(len(*steps)+1), step)
				}
			}
			client := []string{"0", "own"}[random.IntN(2)]
			plan.Owners = append(plan.Owners, OwnerPlan{"reader", client, slices.Repeat([]Step{Read()}, 8)})
			out := run(plan, choose)
			if out.verdict != nil {
				t.Fatalf("KAAS_SEED=%d: %v", seed, out)
			}
			read += out.recordsRead
		})
	}
	if t.Logf("%d records were read", read); uint64(read) < 2*seeds {
		t.Errorf("only %d records were read in %d runs", read, seeds)
	}
}
