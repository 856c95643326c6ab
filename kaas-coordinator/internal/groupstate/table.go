package groupstate

import (
	"maps"
	"slices"
)

// Table holds rows by name and can undo the changes of the current event. The stored fields of a
// row never change: a change replaces the row.
type Table[R any] struct {
	Rows    map[string]*R
	Before  map[string]*R // the rows that the event has replaced; nil for those that it has added
	reindex func(name string, old, row *R)
}

// NewTable returns an empty table. reindex, unless nil, is called for each replacement, also for
// those that undo one. Either row may be nil.
func NewTable[R any](reindex func(name string, old, row *R)) Table[R] {
	return Table[R]{Rows: map[string]*R{}, reindex: reindex}
}

// Put replaces a row; nil removes it.
func (t *Table[R]) Put(name string, row *R) {
	if _, changed := t.Before[name]; !changed {
		if t.Before == nil {
			t.Before = map[string]*R{}
		}
		t.Before[name] = t.Rows[name]
	}
	t.Set(name, row)
}

// Set is Put outside of an event.
func (t *Table[R]) Set(name string, row *R) {
	if t.reindex != nil {
		t.reindex(name, t.Rows[name], row)
	}
	if row == nil {
		delete(t.Rows, name)
	} else {
		t.Rows[name] = row
	}
}

// Commit keeps the changes of the current event.
func (t *Table[R]) Commit() { t.Before = nil }

// Rollback undoes them.
func (t *Table[R]) Rollback() {
	for name, old := range t.Before {
		t.Set(name, old)
	}
	t.Before = nil
}

// Names is sorted, so that no result depends on the order of a map.
func (t *Table[R]) Names() []string { return slices.Sorted(maps.Keys(t.Rows)) }

// Changed returns the sorted names of the rows that the current event has put.
func (t *Table[R]) Changed() []string {
	if len(t.Before) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(t.Before))
}

// Counts is a multiset.
type Counts[K comparable] map[K]int

// Add changes the count of a key, and removes it at 0.
func (c Counts[K]) Add(key K, by int) {
	if c[key] += by; c[key] == 0 {
		delete(c, key)
	}
}
