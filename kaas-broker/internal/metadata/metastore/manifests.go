package metastore

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// manifestsName is the directory of topic manifests that release v0.0.1 obeys.
	manifestsName = "topics"
	importedName  = "topics.imported"
	volumeIDFile  = ".kaas-volume.json"
)

// guardText is the content of the file that takes the place of the manifests.
const guardText = `Topics are listed in assignment.*.json. Change them with a Kafka client or with kaas apply.
Manifests from this place, if there were any, are in ` + importedName + ` and have no effect.

Keep this file. It stops release v0.0.1 of kaas, which cannot read the assignment, from starting
on this directory.
`

// SetAsideManifests renames the directory of topic manifests, logs the new name, and puts a file in
// its place. Release v0.0.1 refuses to start when it cannot open that directory. Otherwise it would
// apply outdated manifests, and delete records by their retention. A cluster directory without
// manifests gets the file too, because that release would hide all of its topics. The caller holds
// the claim, has written an assignment, and has not yet acknowledged a change of a topic.
//
// If v0.0.1 starts between the rename and the write, it finds no manifest to apply. Each controller
// does the steps that are missing, and manifests that appear later get the next unused name. A
// fenced controller may still run this, but it writes the same file, and can rename neither that
// file nor newer manifests over a directory that has entries.
func SetAsideManifests(cluster vfs.Dir, log zerolog.Logger) error {
	entries, err := cluster.List()
	if err != nil {
		return err
	}
	last, next := importedNames(entries)
	if at := indexOf(entries, manifestsName); at >= 0 {
		if !entries[at].IsDir {
			return nil
		}
		// The data directory may be below the cluster directory, under any name.
		if found, err := containsVolume(cluster, manifestsName); found || err != nil {
			return err
		}
		if err := cluster.Rename(manifestsName, next); err != nil {
			return err
		}
		last = next
	}
	if last != "" {
		if err := cluster.Sync(); err != nil {
			return err
		}
		log.Warn().Str("from", manifestsName).Str("to", last).
			Msg("topic manifests in the cluster directory were set aside; edits have no effect until you run kaas apply -f")
	}
	if err := vfs.WriteFileAtomic(cluster, manifestsName, []byte(guardText)); err != nil {
		return fmt.Errorf("write the file %s: %w", manifestsName, err)
	}
	return nil
}

// importedNames returns the last used name, if any, and the first unused name in the series
// topics.imported, topics.imported.2, and so on.
func importedNames(entries []vfs.Entry) (last, next string) {
	next = importedName
	for n := 2; indexOf(entries, next) >= 0; n++ {
		last, next = next, importedName+"."+strconv.Itoa(n)
	}
	return last, next
}

func indexOf(entries []vfs.Entry, name string) int {
	return slices.IndexFunc(entries, func(e vfs.Entry) bool { return e.Name == name })
}

// containsVolume reports whether a directory is a volume or has one below it.
func containsVolume(parent vfs.Dir, name string) (bool, error) {
	dir, err := parent.OpenDir(name)
	if err != nil {
		return false, err
	}
	defer func() { _ = dir.Close() }()
	entries, err := dir.List()
	if err != nil {
		return false, err
	}
	if indexOf(entries, volumeIDFile) >= 0 {
		return true, nil
	}
	for _, entry := range entries {
		if !entry.IsDir {
			continue
		}
		if found, err := containsVolume(dir, entry.Name); found || err != nil {
			return found, err
		}
	}
	return false, nil
}
