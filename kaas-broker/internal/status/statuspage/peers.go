package statuspage

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	partMethod     peercall.Method[peercall.None, Part]     = "/kaas.status.v1/part"
	countersMethod peercall.Method[peercall.None, reading]  = "/kaas.status.v1/counters"
	samplesMethod  peercall.Method[peercall.None, []sample] = "/kaas.status.v1/samples"
)

// errNoPage follows "Broker N" on the page, as the errors of peercall do.
var errNoPage = errors.New("has its status page turned off")

// Routes serve this broker's figures to other brokers. A page that is off has none.
func (p *Page) Routes() []peercall.Route {
	if p.Off {
		return nil
	}
	return []peercall.Route{
		servePeer(p, partMethod, func(ctx context.Context, c *caches) (Part, error) {
			part, err := c.part.get(ctx)
			if err != nil {
				return Part{}, err
			}
			return *part, nil
		}),
		servePeer(p, countersMethod, func(_ context.Context, c *caches) (reading, error) { return c.recorder.reading(), nil }),
		servePeer(p, samplesMethod, func(_ context.Context, c *caches) ([]sample, error) { return c.recorder.cluster.copySamples(), nil }),
	}
}

func servePeer[R any](p *Page, method peercall.Method[peercall.None, R], answer func(context.Context, *caches) (R, error)) peercall.Route {
	return method.Serve(func(ctx context.Context, _ peercall.None) (none R, _ error) {
		running := p.running.Load()
		if running == nil {
			return none, peercall.ErrStarting
		}
		return answer(ctx, running)
	})
}

// gather fetches the parts of all other brokers that are not fenced. A broker is in one of the two
// results.
func gather(ctx context.Context, client *http.Client, self int32, brokers []assignment.Broker) (map[int32]*Part, map[int32]error) {
	parts, missing := map[int32]*Part{}, map[int32]error{}
	for _, a := range partMethod.CallAll(ctx, client, self, brokers, peercall.None{}) {
		switch id := a.Broker.ID; {
		case errors.Is(a.Err, peercall.ErrNotServed):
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
