// Package sequence tests repairs and restores in combination. A seed draws the history of one
// partition, and up to three losses. The advised commands follow each loss, some of them
// interrupted by a power cut, and then the same producers write again. A ledger judges what
// consumers read at both isolation levels.
//
// Volumes and the remote store are in memory, and time is virtual. KAAS_SEEDS sets the number of
// seeds, and KAAS_SEED runs one:
//
//	KAAS_SEEDS=5000 go test ./internal/offline/repair/sequence
package sequence
