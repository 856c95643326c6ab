// Package upgrade checks that this build opens the data of every commit in releases.txt.
//
// Each release has a fixture of two files in testdata:
//
//	<commit>.tar.gz  the volumes, the remote store and a mirror's source, written by the release's
//	                 own binary, which was then killed
//	<commit>.json    what clients saw before the kill, and what they need to continue
//
// The users, passwords and the brokers' key in a fixture exist for this test only.
//
// After adding a line to releases.txt, record the missing fixture and check it in. That needs
// Linux, root and FUSE:
//
//	KAAS_RECORD=1 go test -count 1 -run TestRecord ./upgrade
//
// That never replaces a fixture. When kaas learns to store something new, add it to the workload
// (workload_test.go) and add a section to the observation (observation_test.go). A fixture is
// compared in the sections that it has.
//
// rollback_test.go checks the other direction: the last release opens what this build leaves. The
// package cluster tests a rolling upgrade and a rollback under load.
package upgrade
