// Package apply makes the topics, users and dynamic settings of a Kafka cluster what their manifests
// say. It asks through Kafka's admin API (CreateTopics, CreatePartitions, IncrementalAlterConfigs;
// CreateAcls, DeleteAcls, AlterClientQuotas), so that it works with any Kafka from version 2.4 on, for
// users from 2.7 on. Each request covers all objects, up to what a controller accepts at once.
//
// [Run] compares, lets the brokers validate all changes, and only then changes anything. No topic
// and no user is ever deleted, and a second run completes a partial one. Rules cannot be validated
// before they are made.
package apply
