package throttle

import (
	"strings"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth/quota"
)

const (
	// maxOwners is how many owners of quotas are told apart.
	maxOwners = 1000
	// Others stands for the owners beyond maxOwners.
	Others = "(others)"
	// forgetAfter is how long an owner is remembered that is no longer throttled.
	forgetAfter = time.Hour
	// maxName bounds the names of clients in metrics, in bytes: they choose them freely.
	maxName = 100
)

// Throttled is who was throttled: the owner of a quota, and of which kind that is.
type Throttled struct {
	Kind   quota.Kind
	Client quota.Client
}

// totals adds up for how long owners were throttled.
type totals struct {
	now func() time.Time

	mutex sync.Mutex
	rows  map[Throttled]*totalRow
}

type totalRow struct {
	total time.Duration
	last  time.Time
}

func (t *totals) add(who Throttled, wait time.Duration) {
	who.Client = quota.Client{User: label(who.Client.User), ID: label(who.Client.ID)}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	row := t.rows[who]
	if row == nil && len(t.rows) >= maxOwners {
		who.Client = quota.Client{User: Others, ID: Others}
		row = t.rows[who]
	}
	if row == nil {
		row = &totalRow{}
		t.rows[who] = row
	}
	row.total += wait
	row.last = t.now()
}

// all returns the sums, and forgets who has not been throttled for long.
func (t *totals) all() map[Throttled]time.Duration {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	sums, now := make(map[Throttled]time.Duration, len(t.rows)), t.now()
	for who, row := range t.rows {
		if now.Sub(row.last) >= forgetAfter {
			delete(t.rows, who)
			continue
		}
		sums[who] = row.total
	}
	return sums
}

// label makes a name fit for metrics.
func label(name string) string {
	return strings.ToValidUTF8(name[:min(len(name), maxName)], "?")
}
