// Package journaled tests the log engine with several partitions on one journal. It has only tests.
//
// Each broker is a real engine on a client of vfs/fileserver. Every file call waits for a
// scheduler, which can inject a fault before it. The README of the parent directory lists the
// faults, what is checked, and how to run a single case.
package journaled
