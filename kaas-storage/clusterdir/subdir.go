package clusterdir

import (
	"errors"
	"fmt"
	"io/fs"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Subdir is a directory in the cluster directory that is created again if another program removes
// it, as a cleanup of empty directories does. It must contain no claim. It is safe for concurrent
// use.
type Subdir struct {
	cluster *Dir
	name    string

	mutex   sync.Mutex
	handles []vfs.Dir // the last one is current; calls that hang may still use the others
}

// OpenSubdir opens a directory in the cluster directory, and creates it if it is missing.
//
// Any number of processes may create it at once. If it is removed and created again, a late call
// through an old handle fails, and cannot change the new directory.
func (d *Dir) OpenSubdir(name string) (*Subdir, error) {
	s := &Subdir{cluster: d, name: name}
	if err := s.open(); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Subdir) open() error {
	root := s.cluster.root
	if err := root.Mkdir(s.name); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("make directory: %w", err)
	}
	dir, err := root.OpenDir(s.name)
	if err != nil {
		return fmt.Errorf("open directory: %w", err)
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.handles = append(s.handles, dir)
	return nil
}

// Do runs work on the directory. If work fails because the directory was removed, Do checks the
// cluster id, creates the directory, and runs work once more.
func (s *Subdir) Do(work func(vfs.Dir) error) error {
	dir := s.current()
	err := work(dir)
	if !vfs.IsGone(err) {
		return err
	}
	if _, listed := dir.List(); !vfs.IsGone(listed) {
		return err
	}
	if err := s.recreate(); err != nil {
		return fmt.Errorf("create the removed directory %s again: %w", s.name, err)
	}
	return work(s.current())
}

func (s *Subdir) recreate() error {
	if err := s.cluster.checkIdentity(); err != nil {
		return err
	}
	if err := s.open(); err != nil {
		return err
	}
	s.cluster.logger.Warn().Str("directory", s.current().Path()).
		Msg("directory was removed, and is created again; exclude the volume from cleanups of empty directories")
	return s.cluster.root.Sync()
}

func (s *Subdir) current() vfs.Dir {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.handles[len(s.handles)-1]
}

// Close releases the directory's handles.
func (s *Subdir) Close() (err error) {
	s.mutex.Lock()
	handles := s.handles
	s.mutex.Unlock()
	for _, dir := range handles {
		err = errors.Join(err, dir.Close())
	}
	return err
}

// checkIdentity fails unless the directory is still mounted, is this cluster's, and has not moved.
func (d *Dir) checkIdentity() error {
	content, err := usableIdentity(d.root, d.restore)
	if err == nil && content.ClusterID != d.clusterID {
		return fmt.Errorf("%w: it is %s, not %s", ErrForeignCluster, content.ClusterID, d.clusterID)
	}
	return err
}
