// Package election elects the active controller among the brokers that share a cluster directory,
// and tracks which of them are alive. It needs no list of brokers and no common clock, because
// brokers find each other in the directory.
//
//	signs/broker.<node>.<incarnation>.<count>.<reached or alone>/
//	signs/controller.<epoch>.<node>.<incarnation>.<count>.<address>/
//
// A heartbeat is the name of an empty directory. A broker renames its heartbeat every second, and
// the controller twice a second. A renewal is thus one atomic call that needs no space, and one
// listing shows all brokers. Files would fail just when an election is needed: a file server may
// block the opening of a dead broker's file until that broker's lease has expired.
//
// The broker that has the claim on the cluster directory (clusterdir.Dir.Claim) is the active
// controller, and the claim's epoch is the controller epoch. Heartbeats only decide when a broker
// claims, so a false suspicion costs a controller failover and nothing else.
//
// Each broker runs one Election for its whole lifetime. It calls Options.Serve whenever the broker
// becomes the active controller.
//
// This package is public only for the other modules of kaas.
package election
