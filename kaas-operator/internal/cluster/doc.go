// Package cluster reconciles the KafkaCluster: it creates what clients need to reach the brokers.
// It does not touch the brokers' pods, which belong to the chart.
//
// One pass reads which brokers exist (scale.go), deletes the objects that are no longer needed
// (prune.go, retention.go), and then takes each listener through these steps:
//
//	endpoints.go     list the bootstrap endpoint and one endpoint for each broker
//	services.go      a Service for each endpoint
//	routes.go        a TLSRoute for each endpoint
//	openshift.go     or a Route of OpenShift
//	addresses.go     the address of each endpoint, from the spec, its Service or its pod
//	certificates.go  a certificate for those addresses
//
// The pass ends by writing the addresses into the ConfigMap that the brokers mount, and the status.
// A listener that fails keeps its last addresses and does not hold up the others.
// brokers.go adds to the status whether the brokers serve, and blocked.go what Kubernetes cannot do.
//
// The kinds of cert-manager, OpenShift and the Gateway API may come and go. They are polled
// and not watched, because an informer for a missing kind never syncs.
package cluster
