package clusterdir

import "fmt"

// SnapshotFiles returns this package's files for a snapshot of the directory, by their paths in it:
// the identity file, and the highest number of each counter. Call it after the snapshot's instant, so
// that the counters cover every number in the snapshot.
//
// Open refuses a directory with these files, in every release, until FinishRestore.
func (d *Dir) SnapshotFiles() (map[string][]byte, error) {
	format, err := d.Format()
	if err != nil {
		return nil, err
	}
	content := identity{ClusterID: d.clusterID, State: stateSnapshot}
	if format != content.format() {
		content.Format = format
	}
	data, err := content.encode()
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{IdentityName: data}
	for name, c := range map[string]counter{floorName: d.floor, producerName: d.producers, incarnationName: d.incarnations} {
		highest, err := c.highest()
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
		if highest >= 0 {
			files[name+"/"+c.format.name(highest)+markerSuffix] = nil
		}
	}
	return files, nil
}

// RestoredIdentity returns the identity file with which a restore begins: that of SnapshotFiles, with
// the given cluster id. The error wraps storage.ErrFutureVersion if this release cannot use the
// snapshot, and otherwise ErrFormat.
func RestoredIdentity(snapshot []byte, clusterID string) ([]byte, error) {
	content, err := parseIdentity(snapshot)
	if err != nil {
		return nil, err
	}
	if content.State != stateSnapshot || !ValidClusterID(clusterID) {
		return nil, fmt.Errorf("%w: %s is not that of a snapshot, or %q is no cluster id", ErrFormat, IdentityName, clusterID)
	}
	content.ClusterID = clusterID
	return content.encode()
}

// FinishRestore lets brokers use a directory that was opened with Options.Restore. The caller must
// hold the claim.
//
// It is one rename, and can be repeated. No broker starts before it, and the claim is checked
// first, in case another restore has begun.
func (d *Dir) FinishRestore() error {
	d.formatMutex.Lock()
	defer d.formatMutex.Unlock()
	content, err := usableIdentity(d.root, d.restore)
	if err == nil && content.State == stateSnapshot {
		content.State = ""
		err = writeIdentity(d.root, content, d.CheckClaim)
	}
	if err != nil {
		return fmt.Errorf("finish the restore in %s: %w", IdentityName, err)
	}
	return nil
}
