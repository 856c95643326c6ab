// Package users tests the controller of KafkaUser resources against a real broker and a fake API
// server, on virtual time. It needs nothing but Go, so make test runs it.
package users
