// Package peerlink measures the links from this broker to its peers.
//
// [Links.Run] probes them, and [Links.Losses] goes into the heartbeats. The active controller decides
// which end of a bad link becomes a standby.
package peerlink
