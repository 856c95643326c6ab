package manifest

import (
	"slices"
	"sort"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// epochStart says at which offset the records of a leader epoch begin.
type epochStart struct {
	Epoch logdir.Epoch `json:"epoch"`
	First int64        `json:"first"`
}

// LeaderEpochs are the epochs found in batch headers, ascending in both fields (Kafka's
// LeaderEpochFileCache). A takeover copies the tail into a file of its own epoch, but the copied
// batches keep their epochs. So the list says who wrote a record, not which file holds it.
type LeaderEpochs []epochStart

// Note returns the list after a batch of epoch e that begins at the offset first. Only an epoch
// above the last one adds an entry.
func (l LeaderEpochs) Note(e logdir.Epoch, first int64) LeaderEpochs {
	if n := len(l); n > 0 && l[n-1].Epoch >= e {
		return l
	}
	return append(l, epochStart{e, first})
}

// withoutEmpty drops a first epoch that has no records. Trim keeps the last epoch of an empty log,
// and moves its start to the log start. The next epoch can then begin at the same offset, and a
// manifest with both entries would not be valid; see ascending.
func (l LeaderEpochs) withoutEmpty() LeaderEpochs {
	if len(l) > 1 && l[0].First == l[1].First && l[0].Epoch < l[1].Epoch {
		return l[1:]
	}
	return l
}

// Last is the epoch of the last batch, or 0.
func (l LeaderEpochs) Last() logdir.Epoch {
	if len(l) == 0 {
		return 0
	}
	return l[len(l)-1].Epoch
}

// ascending reports whether both fields are nonnegative and strictly ascending, as
// Manifest.Validate requires.
func (l LeaderEpochs) ascending() bool {
	for i, e := range l {
		if e.Epoch < 0 || e.First < 0 {
			return false
		}
		if i > 0 && (e.Epoch <= l[i-1].Epoch || e.First <= l[i-1].First) {
			return false
		}
	}
	return true
}

// Trim forgets epochs that ended at or below the log start. The one that holds the log start begins
// there from now on.
func (l LeaderEpochs) Trim(logStart int64) LeaderEpochs {
	keep := 0
	for keep+1 < len(l) && l[keep+1].First <= logStart {
		keep++
	}
	if keep == 0 && (len(l) == 0 || l[0].First >= logStart) {
		return l
	}
	trimmed := slices.Clone(l[keep:])
	trimmed[0].First = max(trimmed[0].First, logStart)
	return trimmed
}

// At is the epoch of the record at offset, NoEpoch when the list does not reach back so far.
func (l LeaderEpochs) At(offset int64) logdir.Epoch {
	later := sort.Search(len(l), func(i int) bool { return l[i].First > offset })
	if later == 0 {
		return logdir.NoEpoch
	}
	return l[later-1].Epoch
}

// End answers OffsetForLeaderEpoch (KIP-101, KIP-279). It returns the largest known epoch that is
// not above asked, and the offset after that epoch's records. If all known epochs are above asked,
// it returns asked itself and the start of the first of them, as Kafka does.
//
// current is the leader's own epoch, which may have no record yet, and which ends at logEnd.
// (NoEpoch, -1) means unknown.
func (l LeaderEpochs) End(asked, current logdir.Epoch, logEnd int64) (logdir.Epoch, int64) {
	switch {
	case asked < 0 || asked > current:
		return logdir.NoEpoch, -1
	case asked == current:
		return current, logEnd
	case len(l) == 0:
		return asked, logEnd // no record yet: the first known epoch is the current one, and it begins here
	case asked < l[0].Epoch:
		return asked, l[0].First
	}
	i := len(l) - 1
	for l[i].Epoch > asked {
		i--
	}
	if i == len(l)-1 {
		return l[i].Epoch, logEnd
	}
	return l[i].Epoch, l[i+1].First
}

// Below returns a copy with the epochs of the records below end.
func (l LeaderEpochs) Below(end int64) LeaderEpochs {
	return slices.DeleteFunc(slices.Clone(l.withoutEmpty()), func(e epochStart) bool { return e.First >= end })
}
