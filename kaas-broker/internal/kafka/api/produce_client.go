package api

import "github.com/kaas-rs/kaas/kaas-codec/batch"

// lastKafkaJSProduce is the highest version of Produce that KafkaJS sends.
const lastKafkaJSProduce = 7

// isFromKafkaJS recognizes the client that must not be asked to retry its first batch; see
// storage.AppendOptions.Pipelined. KafkaJS has one request in flight, so it needs no such check. And
// it spreads records without a key anew for each attempt, so each retry could meet another partition
// that does not know it.
//
// It names no software (KIP-511). Neither does Java before 2.4, but that sends a leader epoch of -1.
func (c *produceCall) isFromKafkaJS(records []byte) bool {
	if c.request.Version > lastKafkaJSProduce || !hasBatchHeader(records) || batch.Batch(records).LeaderEpoch() != 0 {
		return false
	}
	software, _ := c.conn.ClientSoftware()
	return software == ""
}
