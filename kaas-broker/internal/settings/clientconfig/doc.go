// Package clientconfig reads how to reach a Kafka cluster from a file of Kafka's client properties:
// security.protocol, ssl.* and sasl.*, as Apache Kafka's shell tools take them with
// --command-config, or under the names that librdkafka gives them.
package clientconfig
