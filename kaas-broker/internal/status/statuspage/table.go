package statuspage

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
)

const (
	defaultPageSize = 10
	maxPageSize     = 100
)

// columns says how the rows of a table are filtered and sorted.
type columns[R any] struct {
	text     func(R) string // what the filter searches
	tiebreak func(a, b R) int
	orders   map[string]func(a, b R) int
}

func by[R any, V cmp.Ordered](value func(R) V) func(a, b R) int {
	return func(a, b R) int { return cmp.Compare(value(a), value(b)) }
}

// table serves pages of rows. It sorts once for each order, and is safe for concurrent use.
type table[R any] struct {
	columns[R]
	rows []R

	mu     sync.Mutex
	sorted map[string][]R // by the parameter "sort"
}

func newTable[R any](c columns[R], rows []R) *table[R] {
	return &table[R]{columns: c, rows: rows, sorted: map[string][]R{}}
}

// tablePage is the answer to a query.
type tablePage[R any] struct {
	Total   int `json:"total"`
	Matched int `json:"matched"`
	Offset  int `json:"offset"`
	Rows    []R `json:"rows"`
}

// query takes the parameters filter, sort (a column, descending after "-"), offset and limit. An
// offset past the end yields the last page, because tables shrink while they are viewed.
func (t *table[R]) query(q url.Values) (tablePage[R], error) {
	limit, err := parameter(q, "limit", defaultPageSize)
	if err != nil || limit < 1 || limit > maxPageSize {
		return tablePage[R]{}, fmt.Errorf("limit must be between 1 and %d", maxPageSize)
	}
	offset, err := parameter(q, "offset", 0)
	if err != nil || offset < 0 {
		return tablePage[R]{}, errors.New("offset must be a number from 0 up")
	}
	rows, err := t.sortedBy(q.Get("sort"))
	if err != nil {
		return tablePage[R]{}, err
	}
	if filter := strings.ToLower(strings.TrimSpace(q.Get("filter"))); filter != "" {
		rows = slices.DeleteFunc(slices.Clone(rows), func(r R) bool { return !strings.Contains(strings.ToLower(t.text(r)), filter) })
	}
	if offset >= len(rows) {
		offset = max(len(rows)-1, 0) / limit * limit
	}
	return tablePage[R]{len(t.rows), len(rows), offset, rows[offset:min(offset+limit, len(rows))]}, nil
}

func parameter(q url.Values, name string, fallback int) (int, error) {
	if !q.Has(name) {
		return fallback, nil
	}
	return strconv.Atoi(q.Get(name))
}

func (t *table[R]) sortedBy(order string) ([]R, error) {
	compare := t.tiebreak
	if order != "" {
		name, descending := strings.CutPrefix(order, "-")
		column, known := t.orders[name]
		if !known {
			return nil, fmt.Errorf("cannot sort by %q", name)
		}
		compare = func(a, b R) int {
			if descending {
				return cmp.Or(column(b, a), t.tiebreak(a, b))
			}
			return cmp.Or(column(a, b), t.tiebreak(a, b))
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, done := t.sorted[order]; !done {
		t.sorted[order] = slices.SortedFunc(slices.Values(t.rows), compare)
	}
	return t.sorted[order], nil
}
