package ledger

import (
	"maps"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// records makes the log of partition 0 from values in the order of their offsets. "-" is a gap.
func records(values string) (log []*kgo.Record) {
	for offset, value := range strings.Fields(values) {
		if value != "-" {
			log = append(log, &kgo.Record{Offset: int64(offset), Value: []byte(value)})
		}
	}
	return log
}

func TestViolations(t *testing.T) {
	const a, b, c = "1/0/0 ", "1/0/1 ", "1/0/2 "
	type found = map[Kind]int
	order := func(o Order) Rules { return Rules{Order: func(int) Order { return o }} }
	repaired := Rules{Gaps: AnyPartition, Excused: func(_ int32, offset int64) bool { return offset == 1 }}
	two := func(o Outcome) func(*Ledger) { return func(l *Ledger) { l.Expect(Transaction{1, 0}, 2, o) } }
	fetched := func(fetches ...kgo.FetchPartition) func(*Ledger) {
		return func(l *Ledger) {
			consume := l.Consumer()
			for _, p := range fetches {
				consume(kgo.FetchTopicPartition{FetchPartition: p})
			}
		}
	}
	for name, test := range map[string]struct {
		acked, log string
		also       func(*Ledger)
		rules      Rules
		want       found
	}{
		"intact":                     {acked: a + "- " + c, log: a + b + c + "2/0/0"},
		"lost at the end":            {acked: a + b, log: a, want: found{Lost: 1}},
		"lost in a gap":              {acked: a + b + c, log: a + "- " + c, want: found{Lost: 1, Broken: 1}},
		"lost with its partition":    {also: func(l *Ledger) { l.Acknowledge(1, 0, Stamp{}) }, want: found{Lost: 1}},
		"lost after it was read":     {also: fetched(kgo.FetchPartition{Records: records(a), HighWatermark: 1}), want: found{Lost: 1}},
		"read at the high watermark": {log: a, also: fetched(kgo.FetchPartition{Records: records(a)}), want: found{Visible: 1}},
		"lost beside an excuse":      {acked: a + b + c, log: a, rules: repaired, want: found{Lost: 1}},
		"replaced despite an excuse": {acked: a + b, log: a + c, rules: repaired, want: found{Misplaced: 1}},
		"at another offset":          {acked: a + c, log: a + b + c, want: found{Misplaced: 1}},
		"two records at one offset":  {acked: a, also: func(l *Ledger) { l.Read(records(b)[0]) }, log: b, want: found{Misplaced: 1}},
		"in another partition":       {log: a + b, rules: Rules{InTurn: true}, want: found{Misplaced: 1}},
		"doubled":                    {log: a + b + b, want: found{Doubled: 1}},
		"doubled without retries":    {log: a + b + a, rules: order(NoRetries), want: found{Doubled: 1}},
		"reordered":                  {log: b + a, want: found{Reordered: 1}},
		"reordered transactions":     {log: "1/1/0 " + b, want: found{Reordered: 1}},
		"reordered and acknowledged": {acked: c + "- " + b, log: c + a + b, rules: order(NoRetries), want: found{Reordered: 1}},
		"retried":                    {log: b + a + b, rules: order(Retries)},
		"retried and committed":      {also: two(Committed), log: a + b + b, rules: order(Retries), want: found{Doubled: 1}},
		"no stamp":                   {log: "junk", want: found{Broken: 1}},
		"skipped by a reader":        {also: func(l *Ledger) { l.Absent(0, 1, 1, "skipped") }, log: a + b + c, want: found{Visible: 1}},
		"committed":                  {also: two(Committed), log: a + b},
		"committed but invisible":    {also: two(Committed), want: found{Lost: 1}},
		"committed with a straggler": {also: two(Committed), log: a + c, want: found{Visible: 1}},
		"aborted but visible":        {also: two(Aborted), log: a + b, want: found{Visible: 2}},
		"open but visible":           {also: two(Open), log: a, want: found{Visible: 1}},
		"in doubt and invisible":     {also: two(InDoubt)},
		"in doubt and half visible":  {also: two(InDoubt), log: b, want: found{Lost: 1}},
		"torn transaction":           {also: func(l *Ledger) { l.Expect(Transaction{1, 1}, 2, InDoubt) }, log: "1/1/0", want: found{Torn: 1, Lost: 1}},
		"torn value":                 {log: a + "1/0/1x", rules: Rules{Value: func(s Stamp) []byte { return []byte(s.String()) }}, want: found{Torn: 1}},
		"high watermark goes back":   {also: fetched(kgo.FetchPartition{HighWatermark: 2}, kgo.FetchPartition{HighWatermark: 1}), want: found{Lost: 1}},
		"truncated under a consumer": {also: fetched(kgo.FetchPartition{Err: kerr.OffsetOutOfRange}, kgo.FetchPartition{Err: &kgo.ErrDataLoss{}}), want: found{Lost: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			reported := false
			l := New("topic", func(string, ...any) { reported = true })
			for _, r := range records(test.acked) {
				s, _ := Parse(r.Value)
				l.Acknowledge(0, r.Offset, s)
			}
			if test.also != nil {
				test.also(l)
			}
			l.Check([][]*kgo.Record{records(test.log), nil}, test.rules)
			if got := l.Violations(); !maps.Equal(got, test.want) || reported != (test.want != nil) {
				t.Errorf("found %v (reported: %t), want %v", got, reported, test.want)
			}
		})
	}
}

func TestOffsetGoesBackDespiteGaps(t *testing.T) {
	l := New("topic", t.Logf)
	l.Check([][]*kgo.Record{append(records("- 1/0/0"), records("1/0/1")...)}, Rules{Gaps: AnyPartition})
	if got := l.Violations(); got[Broken] != 1 {
		t.Errorf("found %v", got)
	}
}

func TestMissingCountsEachRecordOnce(t *testing.T) {
	l := New("topic", t.Logf)
	for number, offset := range []int64{0, 1, 1, 1, 2} {
		l.Acknowledge(0, offset, Stamp{Number: number})
	}
	log := records("0/0/0 0/0/2")
	l.Read(log[1])
	l.Check([][]*kgo.Record{log}, Rules{})
	if got := l.Missing(); got != 3 {
		t.Errorf("%d records are missing, want 3", got)
	}
}
