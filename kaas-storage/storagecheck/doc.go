// Package storagecheck tests whether a volume is safe for kaas, and measures its syncs and claim
// checks. It is the code of the commands "kaas check-storage" and "kaas-log substrate".
//
// A check has two sides. The holder plays the old leader of a log. The taker plays the new leader:
// it takes the log over, and reports the result. They exchange messages through files in a
// directory of the volume, so they can run in one process, on two mounts or on two machines.
//
// With Options.Speed the taker then measures the log engine on the volume.
//
// Only evidence of a possible loss makes a volume unsafe. Any other failure means that the check
// could not be completed.
//
// A program that embeds a log can offer the same check to its own users: [Run] runs one side or both,
// and [Help] describes the options.
package storagecheck
