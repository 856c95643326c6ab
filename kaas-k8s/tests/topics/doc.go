// Package topics tests the controller of KafkaTopic resources against a real broker and a fake API
// server, on virtual time. It needs nothing but Go, so make test runs it.
package topics
