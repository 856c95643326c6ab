// Package streams holds the requests, results, settings and errors of the Streams rebalance
// protocol (KIP-1071, group.protocol=streams). A Kafka Streams application sends its topology, and
// the coordinator assigns its tasks. A member is one thread of a process.
//
// See the coordinator's StreamsHeartbeat and DescribeStreams. Member epochs and most errors are
// those of packages consumer and group.
package streams
