package sequence

import (
	"errors"
	"fmt"
	"slices"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
)

const plain = -1 // in place of a producer id

type producer struct {
	epoch    int16
	sequence int32
	open     *transaction
}

func (w *world) history(steps int) {
	for range steps {
		switch step, id := w.random.IntN(40), w.random.Int64N(int64(len(w.producers))); {
		case step < 16:
			w.produce(id, 1+w.random.IntN(2))
		case step < 28:
			w.end(id, w.oneIn(2))
		case step < 31:
			w.produce(plain, 1)
		case step < 36:
			w.maintain()
		case step == 36 && w.oneIn(2):
			w.deleteRecords()
		case step == 37:
			w.Log("restart")
			w.stop(w.oneIn(2))
			w.take(false)
		case step == 38:
			w.takeBackup()
		case step == 39 && w.config.Remote.Enabled && !w.following && w.oneIn(4):
			w.switchTieringOffAndOn()
		}
	}
}

func (w *world) produce(id int64, count int) {
	builder, t := batch.NewBuilder(), &transaction{producer: plain, committed: true}
	if id != plain {
		p := &w.producers[id]
		if p.open == nil {
			p.open = &transaction{producer: id}
		}
		builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence, builder.Transactional = id, p.epoch, p.sequence, true
		t, p.sequence = p.open, p.sequence+int32(count)
	}
	records := make([]*record, count)
	for i := range records {
		records[i] = &record{key: w.random.IntN(30), transaction: t}
		builder.Add(time.Now().UnixMilli(), fmt.Append(nil, records[i].key), fmt.Appendf(nil, "%08d", len(w.ledger.written)+i))
	}
	built, err := builder.Build()
	must.Succeed(w.T, err)
	offset := w.log.Offsets().LogEnd
	if w.following {
		w.appendToSource(built)
	} else if err := w.await(w.log.Append(built, storage.AppendOptions{Sync: true})); errors.Is(err, storage.ErrOutOfOrderSequence) {
		w.fence(id) // its last batches are lost
		return
	} else {
		must.Succeed(w.T, err)
	}
	w.Logf("@%d: %d records of producer %d", offset, count, id)
	must.Succeed(w.T, w.ledger.acknowledge(offset, records))
}

func (w *world) await(ticket storage.Ticket, err error) error {
	if err != nil {
		return err
	}
	return ticket.WaitDurable(w.Context())
}

// end also writes the marker of a transaction without records in this partition.
func (w *world) end(id int64, commit bool) {
	p := &w.producers[id]
	w.markers++
	w.Logf("@%d: marker of producer %d, commit=%t", w.log.Offsets().LogEnd, id, commit)
	if marker := (batch.Marker{Commit: commit, Identity: w.markers, HasIdentity: true}); w.following {
		built, err := batch.NewMarkerBatch(marker, id, p.epoch, time.Now().UnixMilli())
		must.Succeed(w.T, err)
		w.appendToSource(built)
	} else {
		must.Succeed(w.T, w.await(w.log.AppendMarker(storage.MarkerAppend{ProducerID: id, Epoch: p.epoch, Marker: marker})))
	}
	if p.open != nil {
		p.open.committed, p.open.aborted, p.open = commit, !commit, nil
	}
}

func (w *world) fence(id int64) {
	p := &w.producers[id]
	p.epoch, p.sequence = p.epoch+1, 0
	w.end(id, false)
}

// restartProducers writes no marker: no coordinator knows their transactions any more.
func (w *world) restartProducers() {
	for id, p := range w.producers {
		w.producers[id] = producer{epoch: p.epoch + 1}
	}
}

func (w *world) appendToSource(b batch.Batch) {
	b.SetBaseOffset(w.log.Offsets().LogEnd)
	b.SetLeaderEpoch(1)
	w.source = append(w.source, b)
	w.catchUp()
}

func (w *world) catchUp() {
	for _, b := range w.source {
		if b.BaseOffset() >= w.log.Offsets().LogEnd {
			ticket, _, err := w.log.AppendMirrored(slices.Clone(b))
			must.Succeed(w.T, w.await(ticket, err))
		}
	}
}

func (w *world) promote() {
	w.Log("promote")
	for _, p := range w.log.Producers() {
		if p.TransactionStart >= 0 {
			w.ledger.reportAborted(p.ID, p.TransactionStart, endless)
		}
	}
	must.Succeed(w.T, w.log.Promote(w.Context()))
	w.following = false
	w.restartProducers()
}

func (w *world) maintain() {
	switch c := w.config; {
	case c.Compact:
		w.Log("compact")
		must.Succeed(w.T, w.log.Compact(w.Context()))
		w.ledger.compact()
	case c.Remote.Enabled:
		if c.Remote.LocalRetentionBytes = []int64{0, 600, -1}[w.random.IntN(3)]; w.oneIn(6) {
			c.RetentionBytes = 900
		}
		w.tier(c)
	}
	synctest.Wait()
}

func (w *world) tier(c storage.Config) {
	w.log.SetConfig(c)
	err := w.log.Tier(w.Context())
	if err != nil { // after a restore, a pass fails once for objects that it must upload again
		w.Log(err)
		err = w.log.Tier(w.Context())
	}
	must.Succeed(w.T, err)
	w.log.SetConfig(w.config)
	if c.RetentionBytes >= 0 || c.Remote.DeleteOnDisable {
		w.ledger.deleteBelow(w.log.Offsets().LogStart)
	}
	w.Logf("tier: log start %d, %+v", w.log.Offsets().LogStart, w.log.Tiers())
	synctest.Wait()
}

func (w *world) switchTieringOffAndOn() {
	c := w.config
	c.Remote.Enabled, c.Remote.DeleteOnDisable = false, true
	w.Log("switch tiering off and on")
	state, err := logtool.ReadRemoteState(w.dir())
	if must.Succeed(w.T, err); state != nil {
		w.ledger.deleteBelow(state.Repaired) // since a repair, these are remote records too
	}
	w.tier(c)
}

func (w *world) deleteRecords() {
	bounds := w.log.Offsets()
	offset := min(bounds.LogStart+w.random.Int64N(12), bounds.HighWatermark)
	w.moveLogStart(offset)
	w.ledger.deleteBelow(offset)
}

func (w *world) moveLogStart(offset int64) {
	w.Logf("delete records below %d", offset)
	if w.following {
		must.Succeed(w.T, w.log.FollowLogStart(w.Context(), offset))
	} else {
		_, err := w.log.DeleteRecords(w.Context(), offset)
		must.Succeed(w.T, err)
	}
	synctest.Wait()
}
