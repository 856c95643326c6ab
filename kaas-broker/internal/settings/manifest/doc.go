// Package manifest reads topics and users as people write them down: YAML or JSON documents of the
// kinds KafkaTopic and KafkaUser, the same as on Kubernetes, where package v1alpha1 of kaas-k8s/api
// has their Go types. This package imports nothing of Kubernetes, so that programs with a broker in
// their tests need none of its modules. Dynamic settings and the remaining quotas are ConfigMaps: see
// [Settings]. [Objects.YAML] writes all three.
//
// Reading is strict: a field that does not exist is a [Problem] and not a default. Every problem of
// all files is found in one pass, and says what to write instead. Which configuration a broker
// accepts is for the broker to say.
package manifest
