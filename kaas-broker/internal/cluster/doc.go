// Package cluster is a broker's place among the others: membership, who runs the controller, and
// the forwarding of requests to it.
//
// [Cluster] has two implementations, and [Open] is the only code that chooses between them. [Single]
// is always the controller, and leads every partition. [Member] takes part in the election, keeps a
// session with the active controller, and serves its peers. Both run the same control.Term.
//
// Most tests of this package need a whole broker. Run them in kaas-broker:
//
//	go test . -run 'Cluster|Controller|Forwarded|Broker'
//
// Longer ones are in tests/simulation and tests/cluster.
package cluster
