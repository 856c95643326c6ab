// Package consumer holds the requests, results, settings and errors of the consumer group protocol
// (KIP-848, group.protocol=consumer). The coordinator computes the assignment, and each member
// moves towards it with its heartbeats while the others keep consuming.
//
// The package has no behavior: see the coordinator's ConsumerHeartbeat and DescribeConsumers.
// States and the errors that both protocols share are in package group.
package consumer
