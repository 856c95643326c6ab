package coordinator

import (
	"iter"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// slotOwner implements slot.Owner for the two kinds of keys that a slot may have millions of.
type slotOwner struct{ led *leadership }

func (slotOwner) Holds(kind slot.Kind) bool {
	return kind == slot.KindOffset || kind == slot.KindTransaction
}

func (o slotOwner) LiveBytes() (int64, bool) {
	return o.led.offsets.RecordBytes + o.led.transactionBytes, o.led.restored
}

// Records looks each key up again, because the maps may change, or be replaced, during a yield.
func (o slotOwner) Records() iter.Seq2[slot.Record, error] {
	return func(yield func(slot.Record, error) bool) {
		for id := range o.led.groups {
			e := o.led.groups[id]
			if e == nil {
				continue
			}
			for _, at := range e.offsets.Partitions() { // a group that is removed meanwhile has no values
				if r := e.offsets.Record(id, at); r.Value != nil && !yield(r, nil) {
					return
				}
			}
		}
		for id := range o.led.transactions {
			if t := o.led.transactions[id]; t != nil {
				value, err := t.Encode()
				if !yield(slot.Record{Key: slot.TransactionKey(id), Value: value}, err) {
					return
				}
			}
		}
	}
}
