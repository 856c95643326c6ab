package console

import (
	"context"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

const (
	// maxWindowBytes bounds the records in flight, except for a single larger one.
	maxWindowBytes = 2 << 20
	// maxFrameBytes is the most that the client allows for a request or a response.
	maxFrameBytes = 1 << 30
	// defaultRequestBytes is the default of the brokers' socket.request.max.bytes.
	defaultRequestBytes = 100 << 20
	// safeBatchBytes is the default of batch.size in Java's producer, which every usable topic accepts.
	safeBatchBytes = 16 << 10
	// Upper bounds of the encoding around keys and values.
	batchOverhead, recordOverhead, headerOverhead = 128, 36, 10
)

// window keeps the unacknowledged records within the largest batch that the topic accepts. The client
// does not split a batch that is refused, and its own limit would also refuse single large records.
type window struct {
	limit, used int
	// maxInput only bounds the memory for an endless input. The broker refuses a record that is too
	// large, because the topic's limit may change.
	maxInput int
	// compacted topics refuse a whole batch for one record without a key.
	compacted bool
}

// newWindow assumes a small limit if this user may not describe the topic's configuration.
func newWindow(ctx context.Context, client *admin.Client, p *Production) *window {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	config, err := client.DescribeConfig(ctx, admin.TopicResource(p.Topic), []string{"max.message.bytes", "segment.bytes", "cleanup.policy"})
	if err != nil {
		return &window{limit: safeBatchBytes, maxInput: defaultRequestBytes}
	}
	w := &window{limit: maxWindowBytes, maxInput: defaultRequestBytes}
	for _, setting := range config.Settings {
		if setting.Value == nil {
			continue
		}
		if setting.Key == "cleanup.policy" {
			w.compacted = strings.Contains(*setting.Value, "compact")
		} else if limit, err := strconv.Atoi(*setting.Value); err == nil {
			w.limit = min(w.limit, limit)
			if setting.Key == "max.message.bytes" {
				if p.JSON {
					limit = min(limit, maxFrameBytes/jsonExpansion) * jsonExpansion
				}
				w.maxInput = min(max(w.maxInput, limit), maxFrameBytes)
			}
		}
	}
	return w
}

// add counts a record. If full is set, the records before it must be acknowledged first.
func (w *window) add(r *kgo.Record) (full bool) {
	size := recordOverhead + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += headerOverhead + len(h.Key) + len(h.Value)
	}
	if full = batchOverhead+w.used+size > w.limit; full {
		w.used = 0
	}
	w.used += size
	return full
}
