// Package claim fences the leaders of a partition. It makes, checks and removes claims, and tests
// that a file system supports them.
//
// Fencing uses no lock and no clock. It relies on two properties of the file system: only one mkdir
// of a name succeeds, and a process that has a directory open can notice its removal.
//
//	old leader:  write, sync, check the claim, acknowledge
//	new leader:  make a higher claim, remove the lower ones, sync, read the log
//
// If the old leader's check passes, its records were durable before the new leader began to read.
// If the check fails, it does not acknowledge them. A fenced leader can still write, but only to
// files that have its own epoch in their names.
//
// The package uses these terms:
//
//   - An epoch numbers one leadership of a partition, and is never led twice.
//   - A claim is the empty directory leader.<epoch> in the partition's directory, which its leader
//     keeps open.
//   - The claim check asks the file system through that handle whether the claim
//     still exists.
//   - To fence a leader is to remove its claim durably. A file system fences if the check then
//     fails; otherwise the removal is unnoticed.
//   - A takeover makes a process the leader. Make and Claim.FenceLowerEpochs are its steps 1 and 2,
//     and recovery.Take has all five.
//   - In a handover, a leader writes its last manifest and removes its own claim.
//   - A new leader gives way when it finds that another has overtaken it: it removes its own claim,
//     and its takeover fails.
//   - A probe is a temporary directory that is treated like a claim, to test that a file system
//     fences.
//
// Read claim.go first: Claim states the invariants. Then dir.go has the leader's handle of the
// partition's directory, and probe.go has the test of a file system.
package claim
