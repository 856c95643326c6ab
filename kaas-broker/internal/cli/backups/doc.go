// Package backups saves snapshots of a running cluster with restic.
//
// The backups of one host in one repository are a series. A cluster adds to a series, and removes old
// backups from it, only if the newest backup is its own or there is none. The cluster id cannot decide
// that, because a restored copy has the same one. So the active controller stores the ids of the
// cluster's own backups, and a restore loses them.
//
// A run of [Create] holds a lease at the active controller, which stores the run's failure, also if the
// run is killed. The lease only keeps runs from disturbing each other. A backup joins the series
// only after restic has checked the repository, and the controller has confirmed that the snapshot
// was still the same after restic had read it.
package backups
