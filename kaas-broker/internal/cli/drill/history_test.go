package drill

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
)

// plain and inTransaction make the stamps of two producers.
func plain(number int) ledger.Stamp { return ledger.Stamp{Producer: 1, Number: number} }

func inTransaction(number int) ledger.Stamp {
	return ledger.Stamp{Producer: 2, Transaction: 1, Number: number}
}

func logOf(stamps ...ledger.Stamp) (log []*kgo.Record) {
	for offset, s := range stamps {
		log = append(log, &kgo.Record{Offset: int64(offset), Value: valueOf(s)})
	}
	return log
}

func acknowledging(stamps ...ledger.Stamp) func(*history) {
	return func(h *history) {
		for offset, s := range stamps {
			h.acknowledge(written{0, int64(offset), s})
		}
	}
}

func ending(outcome ledger.Outcome) func(*history) {
	return func(h *history) {
		e := event{transaction: inTransaction(0).In(), outcome: outcome}
		for i := range transactionRecords {
			e.written = append(e.written, written{0, int64(i), inTransaction(i)})
		}
		h.add(e)
	}
}

func TestPlantedViolations(t *testing.T) {
	a, b, c := plain(0), plain(1), plain(2)
	whole := logOf(inTransaction(0), inTransaction(1), inTransaction(2))
	zeroed := logOf(plain(15))
	clear(zeroed[0].Value[4096:])
	for name, test := range map[string]struct {
		responses func(*history)
		log       []*kgo.Record
		want      Counts
	}{
		"intact":                        {acknowledging(a, b), logOf(a, b), Counts{}},
		"an unknown outcome, stored":    {acknowledging(a), logOf(a, b), Counts{}},
		"a commit in doubt, stored":     {ending(ledger.InDoubt), whole, Counts{}},
		"a commit in doubt, not stored": {ending(ledger.InDoubt), nil, Counts{}},
		"an aborted transaction":        {ending(ledger.Aborted), nil, Counts{}},
		"lost":                          {acknowledging(a, b, c), logOf(a), Counts{Lost: 2}},
		"lost after it was read":        {func(h *history) { h.read(logOf(a)[0]) }, nil, Counts{Lost: 1}},
		"a lost transaction":            {ending(ledger.Committed), nil, Counts{Lost: 3}},
		"repeated":                      {acknowledging(a, b), logOf(a, b, b), Counts{Repeated: 1}},
		"reordered":                     {acknowledging(b, a), logOf(b, a), Counts{Reordered: 1}},
		"a torn record":                 {acknowledging(plain(15)), zeroed, Counts{Torn: 1}},
		"a record without a stamp":      {acknowledging(), []*kgo.Record{{Value: make([]byte, 70)}}, Counts{Torn: 1}},
		"a torn transaction":            {ending(ledger.InDoubt), whole[:2], Counts{Torn: 1}},
		"a reused offset":               {acknowledging(a, b), logOf(a, c), Counts{Lost: 1, ReusedOffsets: 1}},
		"an abort that is visible":      {ending(ledger.Aborted), whole, Counts{Uncommitted: 3}},
		"a commit that goes back": {func(h *history) {
			h.commits.Answer("last", map[int32]kgo.EpochOffset{0: {Offset: 2}})
			h.commits.Fetched(h.commits.Highest(), nil)
		}, nil, Counts{RewoundCommits: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHistory("topic")
			test.responses(h)
			found := h.takeRewound()
			found.add(judge("topic", h.snapshot(), [][]*kgo.Record{test.log}))
			report := Report{Violations: found.messages}
			report.conclude(nil)
			if found.Counts != test.want || (report.Verdict == Passed) != (test.want == Counts{}) {
				t.Errorf("%s with %+v, want %+v: %q", report.Verdict, found.Counts, test.want, found.messages)
			}
		})
	}
}

func TestForgettingMovesTheStartOfACheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHistory("topic")
		acknowledging(plain(0), plain(1))(h)
		earlier := h.snapshot()
		time.Sleep(time.Minute)
		h.acknowledge(written{0, 2, plain(2)})
		h.forget(time.Now())
		if first := firstOffsets(h.snapshot()); first[0] != 2 {
			t.Errorf("the check starts at %v", first)
		}
		if !slices.Equal(earlier[0].written, []written{{0, 0, plain(0)}}) {
			t.Errorf("a snapshot has changed to %+v", earlier)
		}
	})
}
