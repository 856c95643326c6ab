package topicrestore_test

// These tests run whole brokers, so `make test` builds them only from TIER=change on.
// The race detector sees the command line only in the nightly tier.
//
//testtier:change
//testtier:nightly-with-race
