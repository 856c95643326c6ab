package statuspage

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peerjson"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	servicePath  = "/kaas.status.v1/"
	partPath     = servicePath + "part"
	countersPath = servicePath + "counters"
	samplesPath  = servicePath + "samples"
)

// errNoPage follows "Broker N" on the page, as the errors of peerjson do.
var errNoPage = errors.New("has its status page turned off")

// PeerHandler serves this broker's figures and problems to other brokers, which the caller must
// authenticate. A page that is off answers 404 for its figures.
func (p *Page) PeerHandler() (path string, handler http.Handler) {
	mux := http.NewServeMux()
	if !p.Off {
		mux.Handle(partPath, p.servePeer(func(ctx context.Context, c *caches) (any, error) { return c.part.get(ctx) }))
		mux.Handle(countersPath, p.servePeer(func(_ context.Context, c *caches) (any, error) { return c.recorder.reading(), nil }))
		mux.Handle(samplesPath, p.servePeer(func(_ context.Context, c *caches) (any, error) { return &c.recorder.cluster, nil }))
	}
	if p.Problems != nil {
		mux.Handle(problems.Path, p.Problems)
	}
	if p.Settings != nil {
		mux.Handle(observe.SettingsPath, p.Settings)
	}
	if p.Protections != nil {
		mux.Handle(protection.Path, p.Protections)
	}
	return servicePath, mux
}

func (p *Page) servePeer(document func(context.Context, *caches) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if running := p.running.Load(); running == nil {
			http.Error(w, "this broker "+peerjson.ErrStarting.Error(), http.StatusServiceUnavailable)
		} else if answer, err := document(r.Context(), running); err == nil {
			peerjson.Write(w, answer)
		}
	}
}

// gather fetches the parts of all other brokers that are not fenced. A broker is in one of the two
// results.
func gather(ctx context.Context, client *http.Client, self int32, brokers []assignment.Broker) (map[int32]*Part, map[int32]error) {
	parts, missing := map[int32]*Part{}, map[int32]error{}
	for _, a := range peerjson.GetAll[Part](ctx, client, self, brokers, partPath) {
		switch id := a.Broker.ID; {
		case errors.Is(a.Err, peerjson.ErrNotServed):
			missing[id] = errNoPage
		case a.Err != nil:
			missing[id] = a.Err
		case a.Value.Node != id:
			missing[id] = fmt.Errorf("is not at %s: broker %d answered there", a.Broker.Peer, a.Value.Node)
		default:
			parts[id] = &a.Value
		}
	}
	return parts, missing
}
