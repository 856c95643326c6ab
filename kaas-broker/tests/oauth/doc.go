// Package oauth tests kaas's own clients with OAuth client credentials: the commands, the push and
// mirrors, against kaas and Apache Kafka.
package oauth
