package simulation

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// strandedCase is one partition around a power loss and a repair. The first fields describe a
// producer's records by their numbers.
type strandedCase struct {
	log          string // in the order of offsets; "-" is a lost offset, and "|" where the repair ended
	acknowledged int    // so many were acknowledged before the power loss
	sentLater    int    // from this one on they were sent after it; 0 for none

	onlyKilled bool
	want       map[ledger.Kind]int
}

func TestJudgeExcusesOnlyStrandedRecords(t *testing.T) {
	type found = map[ledger.Kind]int
	const resent = "0 - 2 3 | 1 2 3"
	unexcused := found{ledger.Reordered: 1, ledger.Doubled: 2}
	for name, test := range map[string]strandedCase{
		"resent":                          {log: resent, acknowledged: 1},
		"only the lost one is resent":     {log: "0 - 2 3 | 1 4", acknowledged: 1},
		"no power loss":                   {log: resent, acknowledged: 1, onlyKilled: true, want: unexcused},
		"acknowledged before it":          {log: "0 - 1 2 | 1 2", acknowledged: 2, want: found{ledger.Doubled: 1}},
		"sent after it":                   {log: resent, acknowledged: 1, sentLater: 2, want: unexcused},
		"no gap":                          {log: "0 2 3 | 1 2 3", acknowledged: 1, want: unexcused},
		"before the gap":                  {log: "0 2 3 - | 1 2 3", acknowledged: 1, want: unexcused},
		"stored after the repair":         {log: "0 - | 2 3 1 2 3", acknowledged: 1, want: unexcused},
		"resent twice":                    {log: resent + " 3", acknowledged: 1, want: found{ledger.Doubled: 1}},
		"resent out of order":             {log: "0 - 2 3 | 1 3 2", acknowledged: 1, want: found{ledger.Reordered: 1}},
		"stranded twice":                  {log: "0 - 2 2 | 1 2", acknowledged: 1, want: found{ledger.Doubled: 1}},
		"stranded out of order":           {log: "0 - 3 2 | 1 2 3", acknowledged: 1, want: found{ledger.Reordered: 1}},
		"stranded copy of an earlier one": {log: "0 1 - 1 | 2", acknowledged: 1, want: found{ledger.Doubled: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if got := test.judge(t); !maps.Equal(got, test.want) {
					t.Errorf("found %v, want %v", got, test.want)
				}
			})
		})
	}
}

func (c strandedCase) judge(t *testing.T) map[ledger.Kind]int {
	l := newLedger(t, steady, 1)
	l.Ledger = ledger.New(steady, t.Logf) // Violations are expected here.
	powerLoss := time.Now().Add(time.Second)
	log, repair := c.parse(powerLoss)
	for _, record := range log[:c.acknowledged] {
		l.Acknowledge(0, record.Offset, stampOf(t, record))
	}
	time.Sleep(2 * time.Second)
	for _, record := range slices.Backward(log) {
		if l.acknowledgedAt(record).IsZero() {
			l.Acknowledge(0, record.Offset, stampOf(t, record))
		}
	}
	if !c.onlyKilled {
		repair.hit.powerLoss = powerLoss
	}
	l.checkRepaired([][]*kgo.Record{log}, func(int32) losses { return repair })
	return l.Violations()
}

func (c strandedCase) parse(powerLoss time.Time) (log []*kgo.Record, repair losses) {
	repair = losses{repaired: true, hit: new(target)}
	for i, word := range strings.Fields(c.log) {
		switch offset := int64(i); word {
		case "-":
			repair.named = append(repair.named, gap{OffsetRange: storage.OffsetRange{First: offset, Last: offset}})
		case "|":
			for n := range repair.named {
				repair.named[n].logEnd = offset + 1
			}
		default:
			number, _ := strconv.Atoi(word)
			sent := powerLoss.Add(-time.Second)
			if c.sentLater > 0 && number >= c.sentLater {
				sent = powerLoss.Add(time.Second)
			}
			log = append(log, &kgo.Record{Offset: offset, Timestamp: sent, Value: []byte(ledger.Stamp{Number: number}.String())})
		}
	}
	return log, repair
}

func stampOf(t *testing.T, record *kgo.Record) ledger.Stamp {
	s, err := ledger.Parse(record.Value)
	if err != nil {
		t.Fatal(err)
	}
	return s
}
