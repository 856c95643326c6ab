package snapshots

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// Assignment reads the snapshot's list of topics. The file has its own checksum.
func (s *Snapshot) Assignment() (*assignment.Assignment, error) {
	dir, err := OpenPath(s.Dir(s.Inventory.Volumes[0].Name), ClusterPath)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return assignment.Read(dir)
}

// FormatLevel returns the highest level whose formats the snapshot may contain.
func (s *Snapshot) FormatLevel() (clusterdir.Level, error) {
	files := s.Inventory.ClusterFiles
	i := slices.IndexFunc(files, func(f File) bool { return f.Name == clusterdir.IdentityName })
	if i < 0 {
		return 0, fmt.Errorf("the snapshot's inventory lacks %s", clusterdir.IdentityName)
	}
	data, err := s.ReadClusterFile(files[i])
	if err != nil {
		return 0, err
	}
	identity := struct{ Format clusterdir.Format }{clusterdir.FormatAt(clusterdir.BaseLevel)}
	if err := json.Unmarshal(data, &identity); err != nil {
		return 0, fmt.Errorf("read the snapshot's %s: %w", clusterdir.IdentityName, err)
	}
	return identity.Format.Ceiling, nil
}
