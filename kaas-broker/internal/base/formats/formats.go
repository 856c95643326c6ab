// Package formats says which stored formats this version of the broker reads and writes.
package formats

import "github.com/kaas-rs/kaas/kaas-storage/clusterdir"

// Level is the only format level at which this broker runs. It migrates a lower one at its start.
// The broker names it, because a program can be built with a later kaas-storage, which knows levels
// whose coordinator records this broker lacks.
//
// clusterdir.RebuildIdentity writes level 5, so a higher one must be passed to it too.
const Level clusterdir.Level = 5

// Feature is the name of the level in ApiVersions and UpdateFeatures, and of the broker setting.
const Feature = "kaas.format.level"

// IsCurrent reports whether a cluster has this broker's level, and no unfinished change of it.
func IsCurrent(f clusterdir.Format) bool { return f.Level == Level && !f.Changing() }
