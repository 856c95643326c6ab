// Package k8s connects a broker to Kubernetes. It reconciles KafkaTopic, KafkaUser and KafkaMirror
// resources, and reports readiness and status. [NewPod] is its only constructor.
//
// To read or write the custom resources, import [github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1], whose
// module needs no Kubernetes client.
package k8s
