package active

import (
	"maps"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

type trait func(*brokerEvidence)

func loses(subject string, seconds int, reason assignment.Standby) trait {
	return lostBefore(0, subject, seconds, reason)
}

func lostBefore(ago time.Duration, subject string, seconds int, reason assignment.Standby) trait {
	lost := time.Duration(seconds) * time.Second
	return func(w *brokerEvidence) {
		w.losses[subject] = loss{time: lost, reason: reason, recent: append(make([]time.Duration, ago/EvidenceStep), lost)}
	}
}

func cutFrom(ids ...int32) trait {
	return func(w *brokerEvidence) {
		for _, id := range ids {
			w.links[id] = time.Minute
		}
	}
}

func TestFindSuspects(t *testing.T) {
	const slow, failing, frozen, cut = assignment.Slow, assignment.WriteErrors, assignment.Unstable, assignment.Unreachable
	var (
		waits   = func(seconds int) trait { return loses("data", seconds, slow) }
		fails   = loses("data", 90, failing)
		pauses  = loses("", 60, frozen)
		standby = func(w *brokerEvidence) { w.standby = true }
		idle    = func(w *brokerEvidence) { w.idle = true }
		wasBad  = func(w *brokerEvidence) { w.losses["data"] = loss{reason: slow, fallen: time.Minute} }
		paused  = lostBefore(2*time.Minute, "", 60, frozen)
		young   = func(w *brokerEvidence) { w.observed = time.Minute }
		// Its pauses were so frequent that they count as one outage, which is over.
		starved = func(w *brokerEvidence) { w.losses[""] = loss{reason: frozen, recent: []time.Duration{time.Minute}} }
	)
	type brokers = [][]trait // broker 0 is the controller
	type want = map[int32]assignment.Standby
	for name, tc := range map[string]struct {
		brokers brokers
		want    want
	}{
		"healthy":                       {brokers{{}, {}, {}}, nil},
		"alone":                         {brokers{{fails}}, nil},
		"tolerated":                     {brokers{{waits(5)}, {}}, nil},
		"one waits":                     {brokers{{waits(6)}, {}}, want{0: slow}},
		"two wait":                      {brokers{{waits(60)}, {waits(30)}, {}}, want{0: slow, 1: slow}},
		"none is clearly better":        {brokers{{waits(60)}, {waits(15)}, {waits(30)}}, nil},
		"all wait, one far longer":      {brokers{{waits(200)}, {waits(15)}, {waits(30)}}, want{0: slow}},
		"all fail":                      {brokers{{fails}, {fails}, {fails}}, nil},
		"the other has just recovered":  {brokers{{fails}, {wasBad}}, nil},
		"a standby must halve its loss": {brokers{{waits(3), standby}, {waits(2), standby}, {}}, want{0: slow}},
		"an idle broker is faster":      {brokers{{waits(60)}, {idle}}, nil},
		"an idle broker can write":      {brokers{{fails}, {idle}}, want{0: failing}},
		"no other has the volume":       {brokers{{loses("bulk", 60, slow)}, {}}, nil},
		"each has its own fault":        {brokers{{fails}, {pauses}}, nil},
		"the highest loss is named":     {brokers{{pauses, waits(10)}, {}}, want{0: frozen}},
		"a common fault hides no other": {brokers{{fails, pauses}, {fails}}, want{0: frozen}},
		"two freeze":                    {brokers{{cutFrom(1, 2)}, {pauses, cutFrom(0)}, {pauses, cutFrom(0)}}, want{1: frozen, 2: frozen}},
		"both freeze":                   {brokers{{pauses, cutFrom(1)}, {pauses, cutFrom(0)}}, nil},
		"the present outranks the past": {brokers{{paused, standby}, {paused, standby}, {fails}}, want{2: failing}},
		"a short pause is more recent":  {brokers{{paused, standby}, {loses("", 6, frozen)}}, want{1: frozen}},
		"before the others started":     {brokers{{paused}, {young}, {young}}, nil},
		"since the other started":       {brokers{{pauses}, {young}}, want{0: frozen}},
		"a new broker pauses":           {brokers{{paused}, {young, pauses}}, want{1: frozen}},
		"no CPU, seen as pauses":        {brokers{{pauses}, {starved}}, nil},
		"no CPU, seen as a slow volume": {brokers{{waits(60)}, {starved}}, nil},
		"no CPU, seen as a bad link":    {brokers{{starved, cutFrom(1)}, {starved}}, nil},
		"one link":                      {brokers{{}, {cutFrom(2)}, {}}, want{2: cut}},
		"the controller is spared":      {brokers{{}, {cutFrom(0)}}, want{1: cut}},
		"a standby is chosen again":     {brokers{{}, {standby}, {cutFrom(1)}}, want{1: cut}},
		"all links from a broker":       {brokers{{cutFrom(1, 2)}, {}, {}}, want{0: cut}},
		"all links to a broker":         {brokers{{cutFrom(1)}, {}, {cutFrom(1)}}, want{1: cut}},
		"two links":                     {brokers{{cutFrom(1)}, {}, {cutFrom(3)}, {}}, want{1: cut, 3: cut}},
		"all links":                     {brokers{{cutFrom(1, 2)}, {cutFrom(2)}, {}}, nil},
		"a link to a suspect":           {brokers{{}, {fails}, {cutFrom(1)}}, want{1: failing}},
		"a link to an absent broker":    {brokers{{cutFrom(7)}, {cutFrom(7)}}, nil},
	} {
		var all []brokerEvidence
		for id, traits := range tc.brokers {
			w := brokerEvidence{
				id: int32(id), controller: id == 0, losses: map[string]loss{}, observed: time.Hour, links: map[int32]time.Duration{},
			}
			for _, apply := range append([]trait{waits(0), loses("", 0, frozen)}, traits...) {
				apply(&w)
			}
			all = append(all, w)
		}
		if got := findSuspects(all); !maps.Equal(got, tc.want) {
			t.Errorf("%s: %v, want %v", name, got, tc.want)
		}
	}
}
