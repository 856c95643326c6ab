package sharepartition

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

func TestBrokerLimits(t *testing.T) {
	m := New(Options{})
	load := func(progress share.Progress) *Partition {
		p := &Partition{manager: m, group: &group{}, phase: loaded, ranges: newRanges(progress), progressed: make(chan struct{})}
		p.changedLocked(tally{})
		return p
	}
	wants := func(p *Partition) bool {
		return p.beginSelection(&Fetch{MaxRecords: 1}, groupconfig.Share{MaxLocks: 100}).wants()
	}
	large := load(share.Progress{End: maxUnfinished, Unfinished: []share.Range{{Last: maxUnfinished - 1}}})
	fresh := load(share.Progress{})
	if wants(fresh) || !wants(large) {
		t.Error("at the limit, only unfinished records may be acquired")
	}
	if large.unload(); !wants(fresh) {
		t.Error("an unloaded partition still counts")
	}
	if m.count = MaxLoaded; m.findOrAdd(Source{}) != nil {
		t.Error("a partition was added beyond the limit")
	}
}
