package cluster

import (
	"errors"
	"strings"
	"testing"
)

func TestJudgeOfGroupHistories(t *testing.T) {
	// Each history is about partition t-0, which has two records.
	const (
		first    = "assigned a 0 t; record a 0 0 t; committing a 0 1 t; committed a 0 1 t; "
		second   = "record b 0 1 t; committing b 0 2 t; committed b 0 2 t; "
		alone    = first + "record a 0 1 t; committing a 0 2 t; committed a 0 2 t; "
		takeover = first + "isolated a; assigned b 0 t; " + second
	)
	for _, c := range []struct {
		name, history string
		want          error
	}{
		{"one owner", alone + "fetching test; fetched test 0 2 t", nil},
		{"orderly handover", first + "revoked a 0 t; assigned b 0 t; " + second, nil},
		{"killed owner", first + "killed a; assigned b 0 t; " + second, nil},
		{"fenced member learns of it late", takeover + "record a 0 1 t; committing a 0 2 t; refused a; lost a 0 t", nil},
		{"fenced member is killed", takeover + "killed a", nil},
		{"acknowledgement that was delayed", "assigned a 0 t; record a 0 0 t; committing a 0 1 t; isolated a; assigned b 0 t; " + second + "committed a 0 1 t; lost a 0 t", nil},
		{"fetch that overlaps a commit", first + "record a 0 1 t; fetching test; committing a 0 2 t; committed a 0 2 t; fetched test 0 1 t", nil},
		{"rebalance after the steady period", first + "steady test; unsteady test; revoked a 0 t; assigned b 0 t; " + second, nil},

		{"assigned before it is revoked", first + "assigned b 0 t; " + second + "revoked a 0 t", errTwoOwners},
		{"taken from a connected member", first + "assigned b 0 t; " + second + "killed a", errTwoOwners},
		{"taken after the isolation", first + "isolated a; connected a; assigned b 0 t; " + second + "killed a", errTwoOwners},
		{"isolated member was not fenced", takeover + "revoked a 0 t", errTwoOwners},
		{"isolated member closes in order", takeover + "closed a", errTwoOwners},
		{"fenced member never learns of it", takeover, errTwoOwners},
		{"fenced member commits", takeover + "committing a 0 2 t; committed a 0 2 t; lost a 0 t", errNotOwner},
		{"record after the revocation", first + "revoked a 0 t; record a 0 1 t; assigned b 0 t; " + second, errNotOwner},
		{"connected member is fenced", first + "lost a 0 t; assigned b 0 t; " + second, errFenced},
		{"left without an owner", alone + "revoked a 0 t", errNoOwner},
		{"lower commit", alone + "committing a 0 1 t; committed a 0 1 t", errWentBack},
		{"coordinator forgets a commit", alone + "fetching test; fetched test 0 1 t", errWentBack},
		{"coordinator takes back an answer", first + "record a 0 1 t; fetching test; fetched test 0 2 t; fetching test; fetched test 0 1 t", errWentBack},
		{"new owner starts below the commit", first + "revoked a 0 t; assigned b 0 t; record b 0 0 t; " + second, errWentBack},
		{"skipped record", "assigned b 0 t; " + second, errUnread},
		{"last record is not committed", first + "record a 0 1 t", errUnread},
		{"rebalance while steady", alone + "steady test; revoked a 0 t; assigned a 0 t", errRebalanced},
		{"member fails", alone + "failed a UnsupportedVersionException", errEvent},
		{"truncated line", alone + "record a 0", errEvent},
	} {
		t.Run(c.name, func(t *testing.T) {
			j, p := newJudge(), topicPartition{"t", 0}
			for line := range strings.SplitSeq(strings.TrimSuffix(c.history, "; "), "; ") {
				j.apply(line)
			}
			_, ownership := j.owners([]topicPartition{p})
			if got := errors.Join(append(j.violations, ownership, j.consumed(p, 2))...); !errors.Is(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}
