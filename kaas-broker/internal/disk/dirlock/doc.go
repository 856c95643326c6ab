// Package dirlock makes offline commands and brokers exclude each other. Brokers share the lock of a
// directory, and an offline command holds it alone. Brokers of two deployments exclude each other
// too: their HOLDER ends with @DEPLOYMENT. [Admit] extends that to a deployment's other processes.
//
//	.kaas-locks/shared.HOLDER.TOKEN.COUNT      a broker, or a command that may run beside brokers
//	.kaas-locks/exclusive.HOLDER.TOKEN.COUNT   an offline command
//	.kaas-locks/fenced.TOKEN                   the last offline command that has begun its changes
//	.kaas-locks/.refused.DEPLOYMENT            names the deployment that this one has found running
//
// The first three are empty files.
// A process creates its own before it lists the others, so of two that start
// together at least one sees the other. It renames its file as a heartbeat, which needs no space.
//
// A holder is alive if its heartbeat continues, or if its file has an advisory lock, which a frozen
// process keeps and a killed one or a copy of the volume does not. Without such locks, a frozen
// holder looks like a dead one. So a silent holder never blocks another: its file is removed, and if
// it wakes up, its next rename fails and it has lost the lock. That takes a moment, in which only
// claims stop its writes. The command therefore takes the claims over, and a broker calls
// [Lock.Check] after each claim that it takes.
//
// Tokens are random, and only the holder renames its file, so a removal by the old name fails after
// a heartbeat. Nothing is synced: a holder creates a lost file again.
package dirlock
