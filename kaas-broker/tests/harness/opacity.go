package harness

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"
)

// ForcedSites are the sites in Produce, Fetch and ListOffsets where Kafka's contract forces the
// broker to decode records. It is for Options.Decodes of a test that uses all features.
func ForcedSites() []string {
	return []string{"compaction", "up-convert", "down-convert", "recompress", "timestamp-lookup", "dead-letter"}
}

// checkOpacity fails a test if its broker has decoded or re-encoded records at a site where the
// test gave it no reason to. Batches are opaque: the broker stores and sends the producer's bytes.
// The counters are lost with the process, so they are read before it is stopped. A broker that has
// exited or is frozen is skipped.
func (b *Broker) checkOpacity(t testing.TB) {
	t.Helper()
	k, is := b.process.(*kaas)
	if !is || !b.running || b.frozen.Load() {
		return
	}
	var counts opacity
	if err := k.askHealth(&counts); err != nil {
		if _, left := k.Wait(5 * time.Second); !left { // it may be on its way out
			t.Errorf("the broker's counters of records that it looked into: %v", err)
		}
		return
	}
	for _, broken := range counts.broken(b.options.Decodes) {
		t.Error(broken)
	}
}

// opacity has the decode and re-encode counters of /healthz.
type opacity struct {
	Decodes   map[string]int64 `json:"codec_record_decode"`
	Reencodes map[string]int64 `json:"codec_batch_reencode"`
}

// broken lists the counters that are not zero although they should be.
func (o opacity) broken(allowed []string) []string {
	// Produce validates every batch. The last release counts that at four sites.
	validating := []string{"validation", "compact-keys", "max-timestamp", "timestamp-bounds"}
	var list []string
	for what, counts := range map[string]map[string]int64{"decoded": o.Decodes, "encoded anew": o.Reencodes} {
		for site, count := range counts {
			// The coordinator's records are the broker's own. Compaction also reads transaction
			// markers.
			own := site == "coordinator" || slices.Contains(validating, site) ||
				site == "control-record" && slices.Contains(allowed, "compaction")
			if !own && count != 0 && !slices.Contains(allowed, site) {
				list = append(list, fmt.Sprintf("records of %d batches were %s at %s", count, what, site))
			}
		}
	}
	return list
}

// askHealth reads /healthz.
func (k *kaas) askHealth(report any) error {
	text, err := k.get("/healthz")
	if err != nil {
		return err
	}
	return json.Unmarshal(text, report)
}
