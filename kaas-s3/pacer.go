package s3

import (
	"context"
	"sync"
	"time"
)

// writeInterval is the least time between two writes of a key. Google Cloud Storage and Cloudflare
// R2 throttle faster ones.
const writeInterval = time.Second

// writePacer spaces the PUTs and DELETEs of each key. The zero value is ready.
type writePacer struct {
	recent sync.Map // by key, a channel that is closed when it may be written again
}

// begin waits until the key may be written. The caller calls done after the response.
func (p *writePacer) begin(ctx context.Context, key string) (done func(), err error) {
	free := make(chan struct{})
	release := func() {
		p.recent.Delete(key)
		close(free)
	}
	for {
		earlier, taken := p.recent.LoadOrStore(key, free)
		if !taken {
			return func() { time.AfterFunc(writeInterval, release) }, nil
		}
		select {
		case <-earlier.(chan struct{}):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}
