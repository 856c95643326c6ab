package throttle

import (
	"strings"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth/quota"
)

const (
	// maxHeld is how many owners of quotas are told apart.
	maxHeld = 1000
	// Others stands for the owners beyond maxHeld.
	Others = "(others)"
	// heldFor is how long an owner is remembered that is not held back any more.
	heldFor = time.Hour
	// maxName bounds the names of clients in metrics, in bytes: they choose them freely.
	maxName = 100
)

// Held is who was held back: the owner of a quota, and of which kind that is.
type Held struct {
	Kind   quota.Kind
	Client quota.Client
}

// held adds up for how long owners were held back.
type held struct {
	now func() time.Time

	mutex sync.Mutex
	rows  map[Held]*heldRow
}

type heldRow struct {
	total time.Duration
	last  time.Time
}

func (h *held) add(who Held, wait time.Duration) {
	who.Client = quota.Client{User: label(who.Client.User), ID: label(who.Client.ID)}
	h.mutex.Lock()
	defer h.mutex.Unlock()
	row := h.rows[who]
	if row == nil && len(h.rows) >= maxHeld {
		who.Client = quota.Client{User: Others, ID: Others}
		row = h.rows[who]
	}
	if row == nil {
		row = &heldRow{}
		h.rows[who] = row
	}
	row.total += wait
	row.last = h.now()
}

// all returns the sums, and forgets who has not been held back for long.
func (h *held) all() map[Held]time.Duration {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	sums, now := make(map[Held]time.Duration, len(h.rows)), h.now()
	for who, row := range h.rows {
		if now.Sub(row.last) >= heldFor {
			delete(h.rows, who)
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
