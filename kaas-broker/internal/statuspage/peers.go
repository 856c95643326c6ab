package statuspage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/problems"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	servicePath  = "/kaas.status.v1/"
	partPath     = servicePath + "part"
	peerTimeout  = 3 * time.Second
	maxPartBytes = 64 << 20
)

// Why a part is missing. The page shows these after "Broker N".
var (
	errNoPage   = errors.New("runs an older release, or has its status page turned off")
	errStarting = errors.New("is starting or stopping")
	errTimeout  = errors.New("did not answer in time")
)

// PeerHandler serves this broker's part and problems to other brokers, which the caller must
// authenticate. A page that is off answers 404 for its part, as a release without a status page does.
func (p *Page) PeerHandler() (path string, handler http.Handler) {
	mux := http.NewServeMux()
	if !p.Off {
		mux.HandleFunc(partPath, p.servePart)
	}
	if p.Problems != nil {
		mux.Handle(problems.Path, p.Problems)
	}
	return servicePath, mux
}

func (p *Page) servePart(w http.ResponseWriter, r *http.Request) {
	running := p.running.Load()
	if running == nil {
		http.Error(w, "this broker "+errStarting.Error(), http.StatusServiceUnavailable)
		return
	}
	if part, err := running.part.get(r.Context()); err == nil {
		writeJSON(w, part)
	}
}

// gather fetches the parts of all other brokers that are not fenced. A broker is in one of the two
// results.
func gather(ctx context.Context, client func() *http.Client, self int32, brokers []assignment.Broker) (map[int32]*Part, map[int32]error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	parts, missing := map[int32]*Part{}, map[int32]error{}
	var mu sync.Mutex
	var fetches sync.WaitGroup
	for _, b := range brokers {
		if b.ID == self || b.State == assignment.Fenced {
			continue
		}
		fetches.Go(func() {
			part, err := fetchPart(ctx, client(), b)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				parts[b.ID] = part
			case ctx.Err() != nil:
				missing[b.ID] = errTimeout
			default:
				missing[b.ID] = err
			}
		})
	}
	fetches.Wait()
	return parts, missing
}

func fetchPart(ctx context.Context, client *http.Client, b assignment.Broker) (*Part, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+b.Peer+partPath, nil)
	if err != nil {
		return nil, fmt.Errorf("has an invalid peer address: %w", err)
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("cannot be reached at %s", b.Peer)
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
	case http.StatusNotFound:
		return nil, errNoPage
	case http.StatusServiceUnavailable:
		return nil, errStarting
	default:
		return nil, fmt.Errorf("answered %s", response.Status)
	}
	var part Part
	if err := json.NewDecoder(io.LimitReader(response.Body, maxPartBytes)).Decode(&part); err != nil {
		return nil, fmt.Errorf("sent a malformed response: %w", err)
	}
	if part.Node != b.ID {
		return nil, fmt.Errorf("is not at %s: broker %d answered there", b.Peer, part.Node)
	}
	return &part, nil
}
