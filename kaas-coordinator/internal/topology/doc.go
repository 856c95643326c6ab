// Package topology validates the topology of a Kafka Streams application, and derives its tasks and
// internal topics from the partition counts of its sources (KIP-1071).
//
// All functions are pure, and take near-linear time. Their errors match
// streams.ErrInvalidTopology, and their text is the message for the client.
package topology
