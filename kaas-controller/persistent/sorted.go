package persistent

import (
	"iter"
	"slices"
)

// Merge returns a sorted slice without the elements of removed, and with those of added. Elements
// are the same if compare returns 0, and an added one replaces its match. Merge sorts removed and
// added in place, and neither may have an element twice. It does not modify sorted, and returns it if
// nothing changes.
//
// It compares only a few elements for each change, and copies the others without reading what they
// point to.
func Merge[E any](sorted, removed, added []E, compare func(a, b E) int) []E {
	if len(removed)+len(added) == 0 {
		return sorted
	}
	slices.SortFunc(removed, compare)
	slices.SortFunc(added, compare)
	merged := make([]E, 0, len(sorted)+len(added))
	copyUpTo := func(e E) {
		i, found := slices.BinarySearchFunc(sorted, e, compare)
		merged = append(merged, sorted[:i]...)
		if found {
			i++
		}
		sorted = sorted[i:]
	}
	for _, e := range added {
		for ; len(removed) > 0 && compare(removed[0], e) <= 0; removed = removed[1:] {
			copyUpTo(removed[0])
		}
		copyUpTo(e)
		merged = append(merged, e)
	}
	for _, e := range removed {
		copyUpTo(e)
	}
	return slices.Clip(append(merged, sorted...))
}

// Diff yields the pointers of two sorted slices that differ, in order: an old and a new one for
// which compare returns 0, or one of them and nil. It does not follow the pointers that are in both
// slices.
func Diff[E any](before, after []*E, compare func(a, b *E) int) iter.Seq2[*E, *E] {
	return func(yield func(before, after *E) bool) {
		orNil := func(element **E) *E {
			if element == nil {
				return nil
			}
			return *element
		}
		for was, is := range DiffValues(before, after, compare) {
			if !yield(orNil(was), orNil(is)) {
				return
			}
		}
	}
}

// DiffValues is Diff for slices of values. It yields pointers into them.
func DiffValues[E comparable](before, after []E, compare func(a, b E) int) iter.Seq2[*E, *E] {
	return func(yield func(before, after *E) bool) {
		for i, j := 0, 0; i < len(before) || j < len(after); {
			var order int
			switch {
			case i == len(before):
				order = 1
			case j == len(after):
				order = -1
			case before[i] == after[j]:
				i++
				j++
				continue
			default:
				order = compare(before[i], after[j])
			}
			var was, is *E
			if order <= 0 {
				was = &before[i]
				i++
			}
			if order >= 0 {
				is = &after[j]
				j++
			}
			if !yield(was, is) {
				return
			}
		}
	}
}
