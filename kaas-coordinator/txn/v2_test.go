package txn_test

import (
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// inV2 is in for a producer of the second protocol.
func inV2(state txn.State) txn.Transaction {
	t := in(state)
	t.V2 = true
	return t
}

func addingV2(id int64, epoch int16, partition int32) request {
	return func(t txn.Transaction) txn.Step {
		return t.AddV2(txn.Producer{ID: id, Epoch: epoch}, []txn.Partition{of("t", partition)}, nil, at())
	}
}

func endingV2(id int64, epoch int16, commit bool) request {
	return func(t txn.Transaction) txn.Step { return t.EndV2(txn.Producer{ID: id, Epoch: epoch}, commit, -1, at()) }
}

func TestEveryV2RequestInEveryState(t *testing.T) {
	states := []txn.State{txn.Empty, txn.Ongoing, txn.PrepareCommit, txn.PrepareAbort, txn.CompleteCommit, txn.CompleteAbort}
	all := func(answer string) [6]string { return [6]string{answer, answer, answer, answer, answer, answer} }
	cases := []struct {
		name    string
		request request
		want    [6]string // by state, in the order above
	}{
		{"add", addingV2(7, 5, 2), [6]string{"Ongoing 5", "Ongoing 5", "51", "51", "Ongoing 5", "Ongoing 5"}},
		{"add again", addingV2(7, 5, 1), [6]string{"Ongoing 5", "Ongoing 5", "51", "51", "Ongoing 5", "Ongoing 5"}},
		{"add late", addingV2(7, 4, 1), all("90")},
		{"commit", endingV2(7, 5, true), [6]string{"48", "PrepareCommit 6", "51", "51", "48", "48"}},
		{"abort", endingV2(7, 5, false), [6]string{"CompleteAbort 6", "PrepareAbort 6", "51", "51", "CompleteAbort 6", "CompleteAbort 6"}},
		{"commit again", endingV2(7, 4, true), [6]string{"90", "90", "51", "48", "ok", "48"}},
		{"abort again", endingV2(7, 4, false), [6]string{"90", "90", "48", "51", "48", "ok"}},
		{"abort two epochs below", endingV2(7, 3, false), all("90")},
		{"abort an epoch above", endingV2(7, 6, false), all("90")},
		{"abort by another producer", endingV2(8, 5, false), all("49")},
		{"register with the epoch before", registering(7, 4), [6]string{"Empty 5", "90", "51", "51", "Empty 5", "Empty 5"}},
		{"old commit", ending(7, 5, true), [6]string{"48", "PrepareCommit 5", "51", "48", "ok", "48"}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			for i, state := range states {
				if got := describeStep(c.request(inV2(state))); got != c.want[i] {
					t.Errorf("in %v: %s, want %s", state, got, c.want[i])
				}
			}
		})
	}
}

// A successor of the first protocol is one epoch ahead of its predecessor. The end of its
// transaction must not pass for the end of the predecessor's, which would also hand out its epoch.
func TestOnlyARaisedEpochIsARetry(t *testing.T) {
	for state, commit := range map[txn.State]bool{txn.CompleteCommit: true, txn.CompleteAbort: false} {
		if got := describeStep(endingV2(7, 4, commit)(in(state))); got != "90" {
			t.Errorf("in %v: %s", state, got)
		}
	}
}

func TestTheProtocolFollowsTheLastRequest(t *testing.T) {
	for name, c := range map[string]struct {
		step txn.Step
		want bool
	}{
		"an implicit add":       {addingV2(7, 5, 1)(in(txn.Ongoing)), true},
		"a new end":             {endingV2(7, 5, true)(in(txn.Ongoing)), true},
		"a timeout":             {inV2(txn.Ongoing).Fence(at()), true},
		"an old timeout":        {in(txn.Ongoing).Fence(at()), false},
		"an explicit group":     {adding(7, 5, nil, "g")(inV2(txn.CompleteCommit)), true},
		"an explicit partition": {adding(7, 5, []txn.Partition{of("u", 0)})(inV2(txn.Ongoing)), false},
		"a return":              {registering(7, 5)(inV2(txn.CompleteCommit)), true},
		"an old end":            {ending(7, 5, true)(inV2(txn.Ongoing)), false},
		"a registration":        {registering(-1, -1)(inV2(txn.CompleteCommit)), false},
	} {
		text, err := c.step.Next.Encode()
		if err != nil || !strings.HasPrefix(string(text), `{"version":1,`) || strings.Contains(string(text), `"protocol":2`) != c.want {
			t.Errorf("%s is stored as %s, %v", name, text, err)
		}
		if got, err := txn.Decode(text); err != nil || got.V2 != c.want || !reflect.DeepEqual(got, c.step.Next) {
			t.Errorf("%s is read as %+v, %v", name, got, err)
		}
	}
}

func TestEpochExhaustionV2(t *testing.T) {
	const last = math.MaxInt16 - 1
	old, fresh := txn.Producer{ID: 7, Epoch: last}, txn.Producer{ID: 9}
	open := inV2(txn.Ongoing)
	open.Producer = old
	commit := func(t txn.Transaction, id int64) txn.Step { return t.EndV2(old, true, id, at()) }
	abort := func(t txn.Transaction, id int64) txn.Step { return t.EndV2(old, false, id, at()) }
	register := func(t txn.Transaction, id int64) txn.Step {
		return t.Register(txn.Registration{Expected: old}, id, at())
	}
	for name, c := range map[string]struct {
		decision txn.Step
		retry    func(txn.Transaction, int64) txn.Step
	}{
		"commit":                 {commit(open, -1), commit},
		"abort":                  {abort(open, -1), abort},
		"commit, then register":  {commit(open, -1), register},
		"register":               {register(open, -1), register},
		"timeout, then abort":    {open.Fence(at()), abort},
		"timeout, then register": {open.Fence(at()), register},
	} {
		t.Run(name, func(t *testing.T) {
			decided := c.decision.Next
			// Earlier releases would give the highest epoch to a producer that names LastEpoch.
			if decided.Producer != (txn.Producer{ID: 7, Epoch: math.MaxInt16}) || decided.LastEpoch != -1 {
				t.Fatalf("decided as %+v", decided)
			}
			complete := decided.Complete(at()).Next
			if before, after := describeStep(c.retry(decided, 9)), describeStep(c.retry(complete, -1)); before != "51" || after != "id" {
				t.Errorf("before the markers %s, without a new id %s", before, after)
			}
			switched := c.retry(complete, 9)
			again := c.retry(switched.Next, 10)
			for _, step := range []txn.Step{switched, again, register(switched.Next, 10)} {
				if step.Refusal != nil || step.Next.Producer != fresh {
					t.Errorf("%s with %+v", describeStep(step), step.Next.Producer)
				}
			}
			if got := describeStep(addingV2(7, last, 0)(switched.Next)); got != "49" {
				t.Errorf("a late add: %s", got)
			}
		})
	}
	idle := inV2(txn.CompleteCommit)
	idle.Producer = old
	if got := describeStep(abort(idle, -1)); got != "51 CompleteAbort 32767" {
		t.Errorf("an empty abort: %s", got)
	}
	if got := describeStep(endingV2(7, math.MaxInt16, false)(abort(idle, -1).Next)); got != "90" {
		t.Errorf("an abort at the highest epoch: %s", got)
	}
}
