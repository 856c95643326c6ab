// Package k8s is the root of the module that connects a broker to Kubernetes: it reconciles
// KafkaTopic, KafkaUser and KafkaMirror resources, and reports readiness and status. It has no code
// of its own.
//
// Its packages serve the kaas program. To read or write the custom resources, import
// [github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1], whose module needs no Kubernetes client.
package k8s
