package assignor

// These tests run one goroutine at a time, so the race detector sees them only in the nightly tier.
//
//testtier:nightly-with-race
