package coordinator

import (
	"math"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// After the repair of a damaged slot its log has a gap, and a key that was last written before the
// gap may have had a later value. Committed offsets, classic groups and share groups just go back.
// What could hang or commit wrongly is ended before the slot is served.
//
// That takes several writes under the slot's claim. An interruption does no harm, because each
// replay finds the gap again, and whatever has not been written since.

// dropAfterLoss removes from a replay, and from the log, what a gap has made unusable: staged offsets
// whose marker may be lost, which the producer's next commit would commit, and consumer and streams
// groups with records that contradict each other. Their members join again. Of a share group and
// another group with the same id, the later one stays. It also marks the stale transactional ids. The
// caller holds the lock.
func (c *Coordinator) dropAfterLoss(log *slot.Slot, loaded *replayed) error {
	keys := log.KeysAfterLoss()
	if keys == nil {
		return nil
	}
	for _, t := range loaded.transactions {
		t.stale = t.offset < log.LossEnd()
	}
	for id := range loaded.shares { // the slot does not list committed offsets
		if offsets := loaded.offsets[id]; offsets != nil {
			for _, at := range offsets.Partitions() {
				keys[slot.OffsetKey(id, at.Topic, at.Partition)] = false
			}
		}
	}
	broken := map[string]bool{}
	var removed []slot.Record
	for key, stale := range keys {
		related := key.Kind.IsConsumer() || key.Kind.IsStreams() // to the other keys of its group
		if _, checked := broken[key.ID]; related && !checked {
			broken[key.ID] = loaded.checkGroup(key.ID) != nil
		}
		switch {
		case key.Kind == slot.KindPending && stale:
			c.log.Warn().Str("group", key.ID).Str("topic", key.Topic).Int32("partition", key.Partition).Int64("producer_id", key.ProducerID).
				Msg("staged offset is dropped because its coordinator partition has lost records")
		case related && broken[key.ID], loaded.isReplaced(key):
		default:
			continue
		}
		removed = append(removed, slot.Record{Key: key})
	}
	for id, is := range broken {
		if is {
			c.log.Warn().Str("group", id).Msg("group has to rejoin because its coordinator partition has lost records")
		}
	}
	for piece := range slot.Pieces(removed) {
		if _, err := log.Append(piece...); err != nil {
			return appendError(err)
		}
	}
	for _, tombstone := range removed {
		if err := loaded.apply(tombstone, -1); err != nil {
			return err
		}
	}
	return nil
}

// retireProducer ends the producer id of a transactional id whose state may have gone back.
// Partitions may know later epochs and transactions of it, so a running producer would commit half a
// transaction, and a restarted one be fenced by them. An abort at the highest epoch fences every
// instance, and makes the next registration take a new producer id. The caller holds the lock.
func (c *Coordinator) retireProducer(led *leadership, id string, t txn.Transaction) txn.Transaction {
	c.log.Warn().Str("transactional_id", id).Int64("producer_id", t.Producer.ID).Stringer("state", t.State).
		Msg("producer is fenced and its open transaction aborted because its coordinator partition has lost records")
	t.Producer.Epoch, t.LastEpoch, t.V2 = math.MaxInt16, -1, false
	t.State, t.Identity, t.Updated = txn.PrepareAbort, led.slot.Next(), c.options.Stamp().UnixMilli()
	// Any slot may have staged offsets of a lost transaction, so the abort names a group of each.
	t.Groups = make([]string, len(c.seats))
	for n, missing := 0, len(c.seats); missing > 0; n++ {
		if name := strconv.Itoa(n); t.Groups[c.slotOf(name)] == "" {
			t.Groups[c.slotOf(name)], missing = name, missing-1
		}
	}
	return t
}

// retireStale stores retireProducer for each stale id. A stored decision stands, so its id is
// retired after the markers. The caller holds the lock.
func (c *Coordinator) retireStale(led *leadership) error {
	for id, t := range led.transactions {
		if !t.stale || t.State.IsDecided() {
			continue
		}
		if _, err := c.appendTransaction(led, id, c.retireProducer(led, id, t.Transaction)); err != nil {
			return err
		}
	}
	return nil
}
