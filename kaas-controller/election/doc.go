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
// The package uses these terms:
//
//   - An incarnation numbers the processes of one node id; a higher one replaces a lower one.
//   - A beat is one renewal of a heartbeat. A heartbeat is still if another broker's has changed
//     three times since it last did.
//   - A broker is reached if clients have reached it lately, and otherwise alone.
//   - A view is the result of one listing of the heartbeats and the claims.
//   - An attempt is a claim and, if that succeeds, the term that follows: one broker's time as
//     controller, under one epoch. A controller resigns when it ends its term itself.
//   - A turn is the time that a broker waits for each broker that may claim before it; see vacancy.
//   - A session is a broker's connection to the controller, and a reset is its close without
//     warning.
//   - A probe asks the controller over the network whether it is still active. A refusal is a
//     connection that its port has refused.
//   - A lane runs the file calls of one loop, one at a time and with a deadline.
//
// Each broker runs one Election for its whole lifetime. It calls Options.Serve whenever the broker
// becomes the active controller.
//
// The election knows nothing of topics or partitions, so other processes that share a directory can
// use it to choose one of them; see [New].
package election
