package snapshots

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// OpenClusterDir is Open for only the files and the coordinator partitions of the cluster directory.
// It needs only the snapshot's directory on the volume that had those.
func OpenClusterDir(dirs []vfs.Dir) (*Snapshot, error) {
	if len(dirs) == 0 {
		return nil, errors.New("name the snapshot's directory")
	}
	s := &Snapshot{dirs: make(map[string]vfs.Dir)}
	for _, dir := range dirs {
		if err := s.add(dir); err != nil {
			return nil, err
		}
	}
	v := s.Inventory.Volumes[0]
	if s.dirs[v.Name] == nil {
		return nil, fmt.Errorf("snapshot %s has the cluster directory on the volume %s: name its directory there", s.Inventory.Name, v.Name)
	}
	for _, part := range v.Parts {
		if err := s.addPart(v.Name, part); err != nil {
			return nil, fmt.Errorf("%s: %w", s.dirs[v.Name].Path(), err)
		}
	}
	s.Partitions = slices.DeleteFunc(s.Partitions, func(p Located) bool { return !p.IsCoordinator() })
	return s, nil
}
