// Package kafka44 tests dead-letter topics, the offsets topic and the request versions of Kafka 4.4
// with real processes: with Kafka 4.4.0's clients, and beside the release that lacks them.
//
// Each benchmark reports the ratio of two rates that it measures in turns:
//
//	go test ./kafka44 -run '^$' -bench . -benchtime 1x
package kafka44
