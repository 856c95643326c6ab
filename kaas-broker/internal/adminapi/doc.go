// Package adminapi defines the administrative requests that Kafka's protocol lacks: mirrors,
// snapshots, soft-deleted topics, the sizes of tiers, standby brokers and the repair of a partition.
//
// Each travels inside a Kafka request, so it uses the client's listener, authentication and ACLs.
// A new request is JSON in a tagged field, written by Put and read by Get (DECISIONS.md).
package adminapi
