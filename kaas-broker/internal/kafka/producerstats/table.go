// Package producerstats notices producers whose settings are unsafe or slow, for `kaas doctor`.
//
// Each connection has a Meter, which needs no lock and does not allocate. It reports to the broker's
// Table about once in two seconds.
package producerstats

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

const (
	// retention is how long an observation is listed.
	retention = 15 * time.Minute
	// maxClients bounds the clients of each trait. The one that was seen longest ago is dropped.
	maxClients  = 128
	maxClientID = 200 // bytes
)

// client includes the principal, because many applications keep their library's default client id.
type client struct{ principal, id string }

// Table has the latest observation for each trait and client. The zero value is ready to use, and
// it is safe for concurrent use.
type Table struct {
	mu      sync.Mutex
	byTrait map[adminapi.ProducerTrait]map[client]adminapi.Producer
}

func (t *Table) add(p adminapi.Producer) {
	if len(p.ClientID) > maxClientID {
		p.ClientID = strings.ToValidUTF8(p.ClientID[:maxClientID], "") + "..."
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byTrait == nil {
		t.byTrait = map[adminapi.ProducerTrait]map[client]adminapi.Producer{}
	}
	clients := t.byTrait[p.Trait]
	if clients == nil {
		clients = map[client]adminapi.Producer{}
		t.byTrait[p.Trait] = clients
	}
	if clients[client{p.Principal, p.ClientID}] = p; len(clients) <= maxClients {
		return
	}
	oldest := p
	for _, other := range clients {
		if other.Seen.Before(oldest.Seen) {
			oldest = other
		}
	}
	delete(clients, client{oldest.Principal, oldest.ClientID})
}

// List returns the recent observations, ordered by trait and client id.
func (t *Table) List() (all []adminapi.Producer) {
	t.mu.Lock()
	for _, clients := range t.byTrait {
		all = slices.AppendSeq(all, maps.Values(clients))
	}
	t.mu.Unlock()
	all = slices.DeleteFunc(all, func(p adminapi.Producer) bool { return time.Since(p.Seen) > retention })
	slices.SortFunc(all, func(a, b adminapi.Producer) int {
		return cmp.Or(cmp.Compare(a.Trait, b.Trait), cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.Principal, b.Principal))
	})
	return all
}
