// Package auth provides authentication and authorization for a Kafka-compatible server: the types
// that SASL mechanisms, ACLs and quotas share, and the [Authorizer] that enforces ACLs.
//
// It opens no file and knows no protocol. What administrators have set comes as values that never
// change; a change is a new value.
//
// # Concurrency
//
// Everything here is safe for concurrent use, except an [Exchange], which belongs to one
// connection.
package auth
