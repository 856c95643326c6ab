package coordinator_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
)

// A bound on offsets leaves out whole groups, the same ones each time, and says how many offsets
// that are.
func TestCensusIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, prepared(t), coordinator.Options{Slots: 1}, "a")
		for _, id := range []string{"c", "a", "b"} {
			must.Succeed(t, p.commit(id, commitOf("t", 0, 5)))
			must.Succeed(t, p.commit(id, commitOf("t", 1, 6)))
		}
		for bound, want := range map[int]int{0: 0, 3: 2, 4: 4, 100: 6} {
			census := p.Census(bound)
			if len(census.Offsets) != want || census.OmittedOffsets != 6-want || census.Groups[group.Empty] != 3 {
				t.Errorf("at most %d: %+v", bound, census)
			}
			if want > 0 && (census.Offsets[0].Group != "a" || census.Offsets[0].Offset != 5) {
				t.Errorf("at most %d begins with %+v", bound, census.Offsets[0])
			}
		}
	})
}

func TestCensusOmitsAGroupWithAVeryLongID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, prepared(t), coordinator.Options{Slots: 1}, "a")
		for _, length := range []int{1024, 1025} {
			must.Succeed(t, p.commit(strings.Repeat("g", length), commitOf("t", 0, 5)))
		}
		if census := p.Census(100); len(census.Offsets) != 1 || len(census.Offsets[0].Group) != 1024 || census.OmittedOffsets != 1 {
			t.Errorf("%d offsets are listed, and %d omitted", len(census.Offsets), census.OmittedOffsets)
		}
	})
}

func TestActiveGroupsComeFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, prepared(t), coordinator.Options{}, everySlot()...)
		p.commitPartitions("with-members", p.lone("with-members", ""), 1, 1)
		for _, id := range []string{"standalone", "standalone", "abandoned", "crashed", "console-consumer-1"} {
			time.Sleep(time.Second)
			p.commitPartitions(id, standalone(), 1, 1)
		}
		for i, want := range []string{"with-members", "standalone", "crashed", "abandoned", "console-consumer-1"} {
			summaries, _ := p.Summaries(10, i+1)
			if got := p.Census(i + 1).Offsets[i].Group; got != want || summaries[i].ID != want {
				t.Errorf("place %d has %s and %s, want %s", i, got, summaries[i].ID, want)
			}
			if got := p.Census(i + 1).ActiveGroups; len(got) != min(i+1, 2) || i < 2 && got[i] != want {
				t.Errorf("a limit of %d lists the active groups %v", i+1, got)
			}
			if got := p.OmittedActiveGroups(i); got != max(2-i, 0) {
				t.Errorf("a limit of %d omits %d active groups", i, got)
			}
		}
		if time.Sleep(11 * time.Minute); p.OmittedActiveGroups(0) != 0 {
			t.Error("groups stay active without members and commits")
		}
	})
}

type countedLookups struct{ count int }

func (c *countedLookups) TopicID(string) (uuid.UUID, bool) { c.count++; return uuid.Nil, true }

func TestCensusVisitsOnlyTheOffsetsThatItLists(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lookups countedLookups
		p := start(t, prepared(t), coordinator.Options{Topics: &lookups}, "large", "small")
		p.commitPartitions("large", standalone(), 1000, 1)
		p.commitPartitions("small", standalone(), 10, 1)
		if census := p.Census(100); len(census.Offsets) != 10 || census.OmittedOffsets != 1000 || lookups.count > 20 {
			t.Errorf("%d lookups for %+v", lookups.count, census)
		}
	})
}

func TestCensusListsPartitionsWithoutAnOffset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options, _ := withConsumers(partitionCounts{"t": 3, "unread": 2})
		options.Slots = 1
		p := start(t, prepared(t), options, "a")
		(&reader{group: "failing", id: "x"}).expect(t, p, 2, 3)
		must.Succeed(t, p.commit("stopped", commitOf("t", 0, 5)))
		must.Succeed(t, p.commit("stopped", commitOf("t", 1, -1)))
		for bound, want := range map[int]string{
			9: "[{failing {t 0}} {failing {t 1}} {failing {t 2}} {stopped {t 1}} {stopped {t 2}}] [failing] 2 offsets, omitted: 0 0",
			4: "[{failing {t 0}} {failing {t 1}} {failing {t 2}}] [failing] 2 offsets, omitted: 2 0",
			2: "[{stopped {t 1}} {stopped {t 2}}] [] 2 offsets, omitted: 3 1",
		} {
			c := p.Census(bound)
			got := fmt.Sprintf("%v %v %d offsets, omitted: %d %d", c.Uncommitted, c.ActiveGroups, len(c.Offsets), c.OmittedOffsets, p.OmittedActiveGroups(bound))
			if got != want {
				t.Errorf("at most %d:\n got %s\nwant %s", bound, got, want)
			}
		}
		if groups, _ := p.Summaries(9, 0); len(groups) != 1 || fmt.Sprint(groups[0].Topics) != "[t]" {
			t.Errorf("without room for members: %+v", groups)
		}
	})
}
