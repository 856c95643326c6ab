// Package deadletter writes the records that a share group gives up on to its dead-letter topic
// (KIP-1191). It keeps no records: package sharepartition knows which ones wait, and calls again
// until they are finished.
//
// A record is dropped only if a setting keeps its letter from the topic, because a stalled group
// would lose its good records to retention. Every other failure makes the record wait. Both are listed
// as problems.
package deadletter
