package clusterdir

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// numberFormat writes numbers as names of fixed width, so that names sort as their numbers do.
type numberFormat struct {
	prefix string
	width  int
	base   int
	max    int64
	// claims have no markers of their own: the files that their holders write prove their epochs.
	claims bool
}

var (
	claimFormat = numberFormat{prefix: "leader.", width: 8, base: 16, max: maxEpoch, claims: true}
	epochFormat = numberFormat{width: 8, base: 16, max: maxEpoch}
	blockFormat = numberFormat{width: 16, base: 10, max: maxBlock}

	incarnationFormat = numberFormat{width: 16, base: 10, max: maxIncarnation}
)

func (f numberFormat) name(n int64) string {
	digits := strconv.FormatInt(n, f.base)
	for len(digits) < f.width {
		digits = "0" + digits
	}
	return f.prefix + digits
}

// parse accepts exactly what name writes: anything else in the directory is another process's.
func (f numberFormat) parse(name string) (int64, bool) {
	if len(name) != len(f.prefix)+f.width || name[:len(f.prefix)] != f.prefix {
		return 0, false
	}
	n, err := strconv.ParseInt(name[len(f.prefix):], f.base, 64)
	if err != nil || n < 0 || n > f.max || f.name(n) != name {
		return 0, false
	}
	return n, true
}

// keepBelow is how many names below the highest survive a trim. A listing is not a snapshot: while
// names are made and removed during it, it may miss a removed one and the new one alike. It cannot
// miss so many at once.
const keepBelow = 4

// numbers is a directory whose entries are numbers that were taken. Its goal is that any number of
// processes take unique numbers without a lock.
//
// Only one mkdir of a name succeeds, and the highest name is never removed. Lower names are
// trimmed, so a successful mkdir alone proves nothing: a number is taken only if a later listing
// shows no higher one.
type numbers struct {
	dir    vfs.Dir
	format numberFormat
	least  int64 // takeNext takes no lower number
	// resume returns the next number of a counter that has lost its directories. nil: the markers
	// are complete.
	resume func(highest int64) int64
}

// listing is the content of a numbers directory.
type listing struct {
	taken  []int64 // directories, ascending
	marked []int64 // files
	intact bool    // it has intactName
}

func (n numbers) list() (listing, error) {
	entries, err := n.dir.List()
	if err != nil {
		return listing{}, fmt.Errorf("list %s: %w", n.dir.Path(), err)
	}
	var l listing
	for _, entry := range entries {
		if number, ok := n.format.parse(entry.Name); ok && entry.IsDir {
			l.taken = append(l.taken, number)
		} else if number, ok := n.format.parseMarker(entry.Name); ok {
			l.marked = append(l.marked, number)
		}
		l.intact = l.intact || entry.Name == intactName
	}
	return l, nil
}

// highest returns the highest number taken, -1 if there is none.
func (l listing) highest() int64 { return slices.Max(slices.Concat(l.taken, l.marked, []int64{-1})) }

func (n numbers) highest() (int64, error) {
	l, err := n.list()
	return l.highest(), err
}

// takeNext takes a number that was never taken. It is durable when takeNext returns.
//
// If a process dies during the call, its number may be skipped, but none is returned twice.
func (n numbers) takeNext() (int64, error) {
	for {
		l, err := n.list()
		if err != nil {
			return 0, err
		}
		number := max(l.highest()+1, n.least)
		if n.resume != nil && len(l.taken) == 0 && !l.intact {
			number = n.resume(l.highest())
		}
		if number > n.format.max {
			return 0, ErrExhausted
		}
		err = n.dir.Mkdir(n.format.name(number))
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err != nil {
			return 0, fmt.Errorf("take a number: %w", err)
		}
		// Between the listing and the making, others may have taken this number and higher ones and
		// trimmed this one: then the name was free although the number was not. A higher name
		// tells, because the highest is never removed.
		seen, err := n.highest()
		if err != nil {
			return 0, err
		}
		if seen > number {
			continue
		}
		usedBefore := n.mark(number)
		if usedBefore {
			continue
		}
		if err := n.dir.Sync(); err != nil {
			return 0, fmt.Errorf("sync a taken number: %w", err)
		}
		return number, nil
	}
}

// raise makes number one of those taken, durably.
func (n numbers) raise(number int64) error {
	err := n.dir.Mkdir(n.format.name(number))
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("raise a number: %w", err)
	}
	n.mark(number)
	// Also when it was there: its creator may not have synced it yet.
	if err := n.dir.Sync(); err != nil {
		return fmt.Errorf("sync a raised number: %w", err)
	}
	return nil
}

// trim removes names far below one that is known to be durable, and all markers below it. What
// cannot be removed now is removed another time.
func (n numbers) trim(durable int64) error {
	l, err := n.list()
	if err != nil {
		return err
	}
	// A raise below the highest number must not add names for good.
	if highest := slices.Max(append(l.marked, durable)); highest > durable && n.dir.Sync() == nil {
		durable = highest
	}
	for _, number := range l.marked {
		if number >= durable {
			continue
		}
		if err := n.dir.Remove(n.format.name(number) + markerSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("trim %s: %w", n.dir.Path(), err)
		}
	}
	below := slices.DeleteFunc(l.taken, func(number int64) bool { return number >= durable })
	for len(below) > keepBelow {
		err := n.dir.Rmdir(n.format.name(below[0]))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("trim %s: %w", n.dir.Path(), err)
		}
		below = below[1:]
	}
	return nil
}
