// Package lease shows in the Lease kaas-controller which broker is the controller of a cluster, and
// keeps two clusters from using one namespace.
//
// The Lease decides nothing among the brokers of a cluster: the claim on their directory does. The
// active controller writes itself into it every 5 s. A lost or broken Lease, or an API server that
// is unavailable, changes nothing for clients.
//
// Of two clusters in one namespace, which would both follow the same KafkaTopic resources, the
// Lease belongs to the one that was there first. It has the cluster's id in an annotation. The
// other one takes it when it has not been renewed for three reads, 5 s apart, unless it has seen
// the first one running: see Options.StatefulSet. No clocks are compared.
//
// A Lease may be used concurrently.
package lease
