package logdir

import "sync/atomic"

// Ordered is an atomic number that is read together with another one, without a lock. Such a pair
// is consistent only if readers and the writer access the two in the right order. To check that,
// tests set Step, which is called before and after each access, and run the other side there. It is
// nil otherwise.
type Ordered struct {
	value atomic.Int64
	Step  func()
}

// Load returns the number.
func (o *Ordered) Load() int64 {
	if o.Step == nil {
		return o.value.Load()
	}
	return o.loadInSteps()
}

func (o *Ordered) loadInSteps() int64 {
	o.Step()
	defer o.Step()
	return o.value.Load()
}

// Store sets the number.
func (o *Ordered) Store(value int64) {
	if o.Step == nil {
		o.value.Store(value)
		return
	}
	o.Step()
	defer o.Step()
	o.value.Store(value)
}
