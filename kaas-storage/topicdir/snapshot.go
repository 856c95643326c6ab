package topicdir

import (
	"errors"
	"strings"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// EscapeInSnapshot is Escape for a topic's directory in a broker's snapshot, where the file
// inventory.json lies beside the topics.
func EscapeInSnapshot(name string) string {
	if name == "inventory.json" {
		return "%69nventory.json"
	}
	return Escape(name)
}

// withSnapshots returns volumes on which the topic's paths also work if they are snapshots.
func withSnapshots(volumes []vfs.FS, topic string) []vfs.FS {
	all := make([]vfs.FS, len(volumes))
	for i, volume := range volumes {
		all[i] = volume
		if EscapeInSnapshot(topic) != Escape(topic) {
			all[i] = snapshotAlias{volume, topic}
		}
	}
	return all
}

type snapshotAlias struct {
	vfs.FS

	topic string
}

func (a snapshotAlias) OpenDir(path string) (vfs.Dir, error) {
	dir, err := a.FS.OpenDir(path)
	if vfs.IsGone(err) || errors.Is(err, syscall.ENOTDIR) {
		return a.FS.OpenDir(strings.Replace(path, Escape(a.topic), EscapeInSnapshot(a.topic), 1))
	}
	return dir, err
}
