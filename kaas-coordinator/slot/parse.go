package slot

import "github.com/kaas-rs/kaas/kaas-coordinator/internal/jsonscan"

// parseWritten reads a key as appendJSON writes it, for replays: nearly every key is one. It
// reports false for any other form, also another one of the same key, which is then read as JSON.
func parseWritten(b []byte) (Key, bool) {
	s := jsonscan.New(b)
	kind, known := parseKind(string(s.Text(`{"kind":"`)))
	key := Key{Kind: kind}
	if key.hasID() {
		key.ID = string(s.Text(`,"id":"`))
	}
	if key.hasName() {
		key.Name = string(s.Text(`,"name":"`))
	}
	if key.hasProducer() {
		key.ProducerID = s.Number(`,"producer_id":`, 64)
	}
	if key.hasPartition() {
		key.Topic = string(s.Text(`,"topic":"`))
		key.Partition = int32(s.Number(`,"partition":`, 32))
	}
	return key, known && s.End()
}
