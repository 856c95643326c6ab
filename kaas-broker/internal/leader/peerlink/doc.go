// Package peerlink watches the network between this broker and its peers, and routes around a link
// that fails.
//
// Every connection to a peer port comes from [Links.Dial]. If the direct link fails, another broker
// relays the connection's bytes. TLS stays between the two ends, so the relay can neither read nor
// forge a call, and the far end may run a release without this package.
//
// [Links.Run] probes the links. Their [Outages] decide which route is tried first, what the status
// lists, and whether this broker is the one that keeps dropping off the network.
package peerlink
