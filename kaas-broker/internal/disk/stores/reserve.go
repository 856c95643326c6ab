package stores

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

// reserveName is the log engine's reserve file in the root of a volume.
const reserveName = ".kaas-reserve"

// retryWhenFull repeats a write to the cluster directory that found its volume full, with the reserve
// released. Under a quota, or at a start, such a write may be the first to notice.
func (s *Stores) retryWhenFull(data, cluster vfs.FS) retrier {
	return func(write func() error) error {
		if s.Slots != nil {
			return s.Slots.Volume.RetryWhenFull(write)
		}
		// The first claim comes before the volumes are opened.
		if err := write(); !IsFull(err) {
			return err
		}
		removeReserve(cluster)
		if !isSeparate(s.options.Config) {
			removeReserve(data)
		}
		return write()
	}
}

func removeReserve(volume vfs.FS) {
	if root, err := volume.OpenDir("."); err == nil {
		_ = root.Remove(reserveName) // if it stays, the write fails again
		_ = root.Remove(reserveName + "+buffers")
		_ = root.Close()
	}
}

type retrier func(write func() error) error

// note releases the reserve if a call that must not be retried found the volume full. After a
// failed sync, the data may be gone.
func (retry retrier) note(err error) error {
	_ = retry(func() error { return err })
	return err
}

// reserveFS is the cluster directory's file system for package clusterdir. It does not wrap
// subdirectories that are opened from its directories, such as the coordinator's partitions.
type reserveFS struct {
	vfs.FS
	retry retrier
}

func (f reserveFS) OpenDir(path string) (vfs.Dir, error) {
	dir, err := f.FS.OpenDir(path)
	if err != nil {
		return nil, err
	}
	return reserveDir{dir, f.retry}, nil
}

func (f reserveFS) MkdirAll(path string) error {
	return f.retry(func() error { return f.FS.MkdirAll(path) })
}

type reserveDir struct {
	vfs.Dir
	retry retrier
}

// Unwrap lets the directory take part in vfs.Link and vfs.Move.
func (d reserveDir) Unwrap() vfs.Dir { return d.Dir }

func (d reserveDir) Mkdir(name string) error {
	return d.retry(func() error { return d.Dir.Mkdir(name) })
}

func (d reserveDir) Rename(from, to string) error { return d.retry.note(d.Dir.Rename(from, to)) }

func (d reserveDir) Sync() error { return d.retry.note(d.Dir.Sync()) }

func (d reserveDir) Create(name string) (file vfs.File, err error) {
	err = d.retry(func() (err error) {
		file, err = d.Dir.Create(name)
		return err
	})
	if err != nil {
		return nil, err
	}
	return reserveFile{file, d.retry}, nil
}

type reserveFile struct {
	vfs.File
	retry retrier
}

func (f reserveFile) WriteAt(p []byte, off int64) (n int, err error) {
	err = f.retry(func() (err error) {
		n, err = f.File.WriteAt(p, off)
		return err
	})
	return n, err
}

func (f reserveFile) Sync() error { return f.retry.note(f.File.Sync()) }

func (f reserveFile) Close() error { return f.retry.note(f.File.Close()) }
