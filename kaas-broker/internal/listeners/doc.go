// Package listeners binds the sockets of the Kafka listeners, keeps their advertised addresses, and
// converts their configuration for the protocol server.
package listeners
