// Package mirror tests `kaas mirror` end to end, with processes of kaas and Apache Kafka. The
// tests with other client libraries, Streams and Connect are in ../clients.
//
// TIER=soak adds more sources and the slow scenarios. Without -short, it also raises the number of kills
// and freezes of the target to 200. KAAS_SEED repeats their order.
package mirror
