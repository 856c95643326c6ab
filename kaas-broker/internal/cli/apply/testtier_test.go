package apply_test

// These tests run whole brokers, so `make test` builds them only from TIER=change on.
//
//testtier:change
