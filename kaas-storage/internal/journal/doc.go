// Package journal makes small appends of many partitions durable with one write and one claim
// check.
//
// A journal is a directory with numbered files of entries and a claim, "open". One process creates
// it and appends to it through a [Writer]. Any process can end it with [Fence], and then read it
// through an [Index]. Its name is never used again.
//
// The package knows nothing of segments or manifests. Package storage decides which commits are
// journaled and when a journal can be removed; its DESIGN.md has the rules.
package journal
