package usage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// interval is how often sums and limits are compared.
const interval = time.Second

// Team is the usage and the limit of a prefix, in bytes.
type Team struct {
	Name, Prefix string
	Used, Limit  int64
	Padding      int64 // see Size
}

// FullError means that a team has reached its limit. Its text changes only with the stored bytes of
// a team that is full by padding.
type FullError struct{ Team }

func (e *FullError) Error() string {
	message := fmt.Sprintf("team %s has reached its limit of %s (maxBytes), so topics that begin with %s refuse records: "+
		"delete topics or records, shorten the retention, or have the limit raised", e.Name, display.Bytes(e.Limit), e.Prefix)
	if stored := e.Used - e.Padding; stored < e.Limit {
		message += fmt.Sprintf(". It stores only %s, but each rolled segment counts as at least 1 MiB: "+
			"check segment.bytes, segment.ms and the records' timestamps", display.Bytes(stored))
	}
	return message
}

// Limits holds what one broker knows of the teams' usage. It keeps that while there is no active
// controller, and applies this broker's own limits to it, so raising a limit needs no controller. It
// is safe for concurrent use. A nil *Limits refuses nothing.
type Limits struct {
	limitOf func(topic string) declare.TopicLimit

	mu    sync.Mutex                   // orders the writers
	known atomic.Pointer[active.Usage] // never nil
	teams atomic.Pointer[[]Team]       // never nil
	full  atomic.Pointer[[]*FullError] // by prefix; nil if there are none
}

// NewLimits takes broker.Options.TopicLimit, and returns nil without one.
func NewLimits(limitOf func(topic string) declare.TopicLimit) *Limits {
	if limitOf == nil {
		return nil
	}
	l := &Limits{limitOf: limitOf}
	l.known.Store(&active.Usage{})
	l.teams.Store(new([]Team))
	return l
}

// Check returns a *FullError if a topic's team has reached its limit. Call it before each append of
// records that a team causes. It takes no lock and allocates nothing.
func (l *Limits) Check(topic string) error {
	if l == nil {
		return nil
	}
	if full := l.full.Load(); full != nil {
		if err, found := find(*full, topic, func(e *FullError) string { return e.Prefix }); found {
			return err
		}
	}
	return nil
}

// Counts returns whether the active controller needs the sizes of a topic's partitions. It is nil if
// that holds for no topic.
func (l *Limits) Counts() func(topic string) bool {
	if l == nil || len(l.known.Load().Prefixes) == 0 {
		return nil
	}
	known := l.known.Load().Prefixes
	return func(topic string) bool {
		_, found := find(known, topic, prefixOf)
		return found
	}
}

// Teams lists the teams that have a limit, by prefix, as Check sees them. Do not modify the slice.
func (l *Limits) Teams() []Team {
	if l == nil {
		return nil
	}
	return *l.teams.Load()
}

// Apply takes the active controller's sums. A partial sum lowers nothing, so a new controller frees a
// prefix only when it has all of its sizes.
func (l *Limits) Apply(u *active.Usage) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	next := slices.Clone(u.Prefixes)
	for i, p := range next {
		if before, found := find(l.known.Load().Prefixes, p.Prefix, prefixOf); found && p.Partial && before.Prefix == p.Prefix && before.Bytes > p.Bytes {
			next[i].Bytes, next[i].Padding = before.Bytes, before.Padding
		}
	}
	l.known.Store(&active.Usage{Prefixes: next})
	l.compareLocked()
}

// Run follows changes of the limits until ctx ends.
func (l *Limits) Run(ctx context.Context) error {
	for l != nil && retry.Sleep(ctx, interval) == nil {
		l.mu.Lock()
		l.compareLocked()
		l.mu.Unlock()
	}
	return nil
}

func (l *Limits) compareLocked() {
	var teams []Team
	var full []*FullError
	for _, p := range l.known.Load().Prefixes {
		limit := l.limitOf(p.Prefix)
		if limit.Prefix != p.Prefix || limit.MaxBytes <= 0 {
			continue
		}
		team := Team{Name: cmp.Or(limit.Team, p.Prefix), Prefix: p.Prefix, Used: p.Bytes, Limit: limit.MaxBytes, Padding: p.Padding}
		teams = append(teams, team)
		if team.Used >= team.Limit {
			full = append(full, &FullError{team})
		}
	}
	if full == nil {
		l.full.Store(nil)
	} else {
		l.full.Store(&full)
	}
	l.teams.Store(&teams)
}

func prefixOf(p active.PrefixUsage) string { return p.Prefix }

// find returns the element whose prefix begins a name. The prefixes are sorted, and none begins with
// another.
func find[T any](all []T, name string, prefix func(T) string) (element T, found bool) {
	at := sort.Search(len(all), func(i int) bool { return prefix(all[i]) > name })
	if at == 0 || !strings.HasPrefix(name, prefix(all[at-1])) {
		return element, false
	}
	return all[at-1], true
}
