// Package commandline tests the command line against Apache Kafka, against a cluster of kaas, and
// against its page in the manual.
package commandline
