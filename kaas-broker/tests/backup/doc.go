// Package backup tests snapshots with broker processes and restic: a backup under load and its restore
// on erased volumes, what a second backup reads, and earlier releases beside snapshots.
package backup
