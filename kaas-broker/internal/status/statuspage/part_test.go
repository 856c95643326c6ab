package statuspage

import (
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func TestSamplerSurvivesRestartedCounters(t *testing.T) {
	var s sampler
	now := time.Unix(0, 0)
	record := func(after time.Duration, bytes int64) {
		now = now.Add(after)
		s.record(now, reading{Uptime: time.Hour, Counters: Counters{Topics: map[string]Traffic{"t": {BytesIn: bytes}, "idle": {BytesIn: 7}}}})
	}
	record(0, 1000)
	record(5*time.Second, 1500)
	record(10*time.Second, 2000) // a late sample
	record(5*time.Second, 50)    // the topic was created again
	equal(t, "rates", s.history().Topics, map[string]TopicRates{"t": {BytesIn: Series{100, 50, 10}}})
	for range 2 * samplesKept {
		record(5*time.Second, 50)
	}
	equal(t, "old samples", s.history().BytesIn, make(Series, samplesKept))
}

func TestCallsAreThoseOfTheLastSample(t *testing.T) {
	var s sampler
	for i, calls := range []int64{1000, 1500, 1550} {
		s.record(time.Unix(int64(5*i), 0), reading{Uptime: time.Hour, Counters: Counters{Calls: map[string]int64{"busy": calls, "idle": min(calls, 1500)}}})
	}
	equal(t, "calls a second", s.history().Calls, map[string]float64{"busy": 10, "idle": 0})
}

func TestMovesAreGroupedByCause(t *testing.T) {
	at := func(seconds int) time.Time { return time.Unix(int64(seconds), 0) }
	moved := slices.Repeat([]assignment.Partition{{Moved: &assignment.Move{}}}, 5)
	a := assignment.With(assignment.Assignment{Slots: moved[:1]}, []*assignment.Topic{
		{Name: "t", ID: uuid.UUID{1}, State: assignment.Live, Partitions: moved},
		{Name: "deleted", ID: uuid.UUID{2}, State: assignment.Deleting, Partitions: moved},
	})
	got := recentMoves(a, func(k assignment.Key) []active.Move {
		if k.IsSlot() {
			return []active.Move{{Time: at(900), From: 1, To: 2, Reason: "draining"}}
		}
		return []active.Move{
			{Time: at(0), From: assignment.NoBroker, To: 1, Reason: "new"},
			{Time: at(100 + 10*int(k.Partition)), From: 1, To: 3 - k.Partition%2, Reason: "draining"},
		}
	})
	equal(t, "moves", got, []Move{
		{at(900), 1, []int32{2}, "draining", 0, 1, []string{"coordinator-0"}},
		{at(140), 1, []int32{2, 3}, "draining", 5, 0, []string{"t-4", "t-3", "t-2"}},
	})
}

func TestFailureSeparatesTwoRebalances(t *testing.T) {
	rebalance := partitionMove{Move: active.Move{From: 1, To: 2, Reason: "uneven"}}
	failure := partitionMove{Move: active.Move{From: 2, To: 1, Reason: "fenced"}}
	var got []int
	for _, m := range groupMoves([]partitionMove{rebalance, rebalance, failure, failure, rebalance}) {
		got = append(got, m.Slots)
	}
	equal(t, "sizes of the events", got, []int{2, 2, 1})
}

func TestDisplayName(t *testing.T) {
	equal(t, "markup", displayName("<b>käse</b>"), "<b>käse</b>")
	equal(t, "controls", displayName("a\u202e\x00\xff"), `a\u202e\x00\xff`)
	for _, char := range []string{"a", "ä", "🧀"} {
		longest := strings.Repeat(char, maxNameRunes)
		equal(t, "longest name", displayName(longest), longest)
		one, two := displayName(longest+longest+"1"), displayName(longest+longest+"2")
		if one == two || !utf8.ValidString(one) || utf8.RuneCountInString(one) != maxNameRunes+9 {
			t.Errorf("shortened names %q and %q", one, two)
		}
	}
}
