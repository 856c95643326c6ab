// Package trust lets the brokers of a cluster authenticate each other, without configuration.
//
//	peer.<controller epoch>.key    32 random bytes, made by the controller of that epoch
//
// Read access to the cluster directory proves membership of the cluster. Each broker derives the
// same Ed25519 authority from a key in it and from the cluster's id (HKDF, RFC 5869), and issues
// itself a certificate that names its node id. The key is never sent between brokers.
//
// The first controller calls MakeKey; every broker calls Open, which waits for that, and runs Run
// beside whatever uses ServerTLS and ClientTLS.
//
// All keys in the directory are trusted side by side, and the oldest signs. So a key is replaced in
// two steps, at least a minute apart: add a newer one, then remove the old one.
//
// The results are plain TLS configurations, so any service between processes that share a directory can
// use them. [Peer] returns the node id that a connection has proved.
package trust
