// Package testcluster runs real brokers in one test process, on a network and file servers in
// memory, and injects faults into them. It needs the virtual time of testing/synctest.
//
// Each volume has a file server of its own, and each [Process] has a [Mount] of each volume. A
// [Fault] affects a process, one of its mounts, or one direction of a link. It lasts for a given
// time ([During]), until it is healed ([Cluster.Inject]), or for a part of each period
// ([Cluster.Cycle]). A fault of a process or a mount does not carry over to the node's next process.
//
// The seed decides how long each file call and each message takes. KAAS_VERBOSE=1 prints the logs of
// all brokers.
//
// Virtual time stands still while a goroutine waits for a mutex. A test in which a lock is held over
// a hanging call therefore needs the runtime of kaas-broker/tests/bubble.
package testcluster
