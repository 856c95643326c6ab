package coordinator

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// reap aborts transactions that are open for longer than their producers wanted.
func (c *Coordinator) reap() {
	now := time.Now()
	var failure error
	slots := 0
	for _, led := range c.all() {
		if err := c.reapIn(led, now); err != nil && !isGone(err) {
			failure = err
			slots++
		}
	}
	c.reaping.tell(c.log, failure, slots)
}

// trouble is what keeps coming back, such as a full disk. The log tells once that it begins and
// once that it ends. Only one goroutine may use it.
type trouble struct{ logged bool }

func (t *trouble) tell(log zerolog.Logger, failure error, slots int) {
	switch {
	case failure != nil && !t.logged:
		log.Warn().Err(failure).Int("slots", slots).Msg("transactions that timed out cannot be aborted")
	case failure == nil && t.logged:
		log.Info().Msg("timed-out transactions can be aborted again")
	}
	t.logged = failure != nil
}

// reapIn waits for nothing: what is lost by a crash times out again.
func (c *Coordinator) reapIn(led *leadership, now time.Time) error {
	if led.enter() != nil {
		return nil // its new leader checks it
	}
	defer led.Unlock()
	for id, t := range led.open {
		if !t.hasTimedOut(now) {
			continue
		}
		step := t.Fence(txn.Moment{Now: c.options.Stamp(), Next: led.slot.Next()})
		if _, err := c.storeTransaction(led, id, step.Next); err != nil {
			return err
		}
		c.log.Info().Str("transactional_id", id).Int64("producer_id", t.Producer.ID).Dur("timeout", t.Timeout).Msg("transaction timed out")
	}
	return nil
}

// forget removes transactional ids and markers that have long been unused.
func (c *Coordinator) forget() {
	now := c.options.Clock.Now()
	for _, led := range c.all() {
		forgotten, err := led.forget(now, *c.transactions.Load())
		if err != nil && !isGone(err) {
			c.log.Warn().Err(err).Msg("expired transactional ids could not be removed")
		}
		if forgotten > 0 {
			c.log.Info().Int("ids", forgotten).Msg("removed expired transactional ids and markers")
		}
	}
}

// forget waits for nothing: what comes back by a crash expires again.
func (l *leadership) forget(now time.Time, o TransactionOptions) (int, error) {
	if l.enter() != nil {
		return 0, nil // its new leader checks it
	}
	defer l.Unlock()
	var expired []slot.Record
	forIDs, forMarks := l.uptime.discount(now, o.IDExpiry), l.uptime.discount(now, o.ProducerExpiry)
	for id, t := range l.transactions {
		if t.IsExpired(forIDs, o.IDExpiry) {
			expired = append(expired, slot.Record{Key: slot.TransactionKey(id)})
		}
	}
	l.pruneStaged()
	l.pruneStagingSets()
	for producer, mark := range l.marks {
		if l.stagedGroups[producer] == nil && mark.IsExpired(forMarks, o.ProducerExpiry) {
			expired = append(expired, slot.Record{Key: slot.MarkerKey(producer)})
		}
	}
	forgotten := 0
	for piece := range slot.Pieces(expired) {
		if _, err := l.slot.Append(piece...); err != nil {
			return forgotten, appendError(err)
		}
		for _, r := range piece {
			if r.Key.Kind == slot.KindMarker {
				delete(l.marks, r.Key.ProducerID)
			} else {
				l.transactionBytes -= int64(l.transactions[r.Key.ID].bytes)
				delete(l.transactions, r.Key.ID)
			}
		}
		forgotten += len(piece)
	}
	if forgotten > (len(l.transactions)+len(l.marks))/8 {
		l.transactions, l.open, l.marks, l.stagedGroups = shrunk(l.transactions), shrunk(l.open), shrunk(l.marks), shrunk(l.stagedGroups)
		l.stagingSets = shrunk(l.stagingSets)
	}
	return forgotten, nil
}

// pruneStaged leaves the producers that have staged offsets in any group: the marker that ends them
// is still to come.
func (l *leadership) pruneStaged() {
	for producer, ids := range l.stagedGroups {
		for id := range ids {
			if e := l.groups[id]; e == nil {
				delete(ids, id)
			} else if len(e.offsets.Staged(producer)) == 0 {
				delete(ids, id)
				delete(e.staging, producer)
			}
		}
		if len(ids) == 0 {
			delete(l.stagedGroups, producer)
		}
	}
}
