// Package formats says which stored formats this version of the broker reads and writes.
package formats

import "github.com/kaas-rs/kaas/kaas-storage/clusterdir"

// MaxLevel is the highest format level of this broker. A program can build the broker with a later
// kaas-storage, which knows levels whose coordinator records this broker lacks.
//
// clusterdir.RebuildIdentity writes level 5, so a higher one must be passed to it too.
const MaxLevel = clusterdir.StreamsLevel
