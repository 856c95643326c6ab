package problems

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Path is where a Board is served on the peer port.
const Path = "/kaas.status.v1/problems"

const (
	peerTimeout    = 3 * time.Second
	maxAnswerBytes = 64 << 20
)

// ServeHTTP lists the problems for another broker, which the caller must authenticate.
func (b *Board) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	b.mu.Lock()
	open := b.find != nil
	b.mu.Unlock()
	if !open {
		http.Error(w, "this broker is starting", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(b.List()) // the client has gone
}

// Gather merges this broker's problems with those of the other brokers that are not fenced. complete
// is false if one of them did not answer. client is not used in a cluster of one.
func (b *Board) Gather(ctx context.Context, client *http.Client, brokers []assignment.Broker) (all []declare.Problem, complete bool) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	lists, failed := make([][]declare.Problem, len(brokers)), make([]bool, len(brokers))
	var fetches sync.WaitGroup
	for i, other := range brokers {
		if other.ID != b.node && other.State != assignment.Fenced {
			fetches.Go(func() {
				list, answered := fetch(ctx, client, other.Peer)
				lists[i], failed[i] = list, !answered
			})
		}
	}
	fetches.Wait()
	return Merge(b.List(), slices.Concat(lists...)), !slices.Contains(failed, true)
}

func fetch(ctx context.Context, client *http.Client, address string) (list []declare.Problem, answered bool) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+Path, nil)
	if err != nil {
		return nil, false
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, false
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, response.StatusCode == http.StatusNotFound // an older release reports no problems
	}
	if json.NewDecoder(io.LimitReader(response.Body, maxAnswerBytes)).Decode(&list) != nil {
		return nil, false
	}
	return list, true
}
