// Package filesystems tests kaas on real shared file systems, with one client mount for each broker.
// Raw producers stay connected to a replaced leader, and every record that any broker acknowledged
// must be in the log. `make test SUITE=file-systems` and `make nfs` run it, as root.
//
//	KAAS_FILE_SYSTEMS  names of rigs/fs-rig, separated by spaces or commas; without it, tests skip
//	KAAS_CLAIM_CHECK   forces a claim check on the brokers, to see the tests fail with a weak one
//	TIER               soak adds the control that a weak check of the journal's claim loses records
package filesystems
