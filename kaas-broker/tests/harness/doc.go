// Package harness runs a broker for a test: kaas built from this repository, an Apache Kafka to
// compare with, or whatever listens elsewhere.
//
// The environment chooses:
//
//	KAAS_TEST_BROKER     kaas (default) or apache, which starts Apache Kafka 3.7.2
//	KAAS_TEST_BOOTSTRAP  host:port of a broker that runs already; tests that must start, configure or kill their broker are skipped
//	TIER                 which tests run, see package testtier; soak repeats kills and the like hundreds of times
//	KAAS_RECORD          1 writes what Apache Kafka's tools print of it, to compare with, instead of comparing
//	KAAS_REQUIRE_CLIENTS 1 makes a missing client suite an error instead of a skipped test
package harness
