package logends

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// maxRead bounds what is read of a file at a time. It is enough for two million partitions.
	maxRead = 256 << 20
	// readAttempts bounds how often a reading begins again because a broker has replaced its file.
	readAttempts = 8
)

// files is what has been read of the files, by name. A value is never changed.
type files map[string]file

type file struct {
	ends    table
	settled int64 // the bytes that need not be read again
}

// Read returns the stored end of each partition.
func Read(cluster vfs.Dir) (map[assignment.Key]storage.LogEnd, error) {
	found, err := files{}.update(cluster, "")
	all := table{}
	for _, f := range found {
		all.merge(f.ends)
	}
	return all, err
}

// latest returns the zero value if no file has the partition.
func (known files) latest(k assignment.Key) (end storage.LogEnd) {
	for _, f := range known {
		if f.ends[k].After(end) {
			end = f.ends[k]
		}
	}
	return end
}

// update returns the present files, except for the one named skip. It reads only what known lacks.
func (known files) update(cluster vfs.Dir, skip string) (files, error) {
	dir, err := cluster.OpenDir(dirName)
	if errors.Is(err, fs.ErrNotExist) {
		return files{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the stored log ends: %w", err)
	}
	defer dir.Close()
	found, err := known.readAll(dir, skip)
	// A listed file that is gone has a successor, which the next listing shows.
	for attempt := 1; vfs.IsGone(err) && attempt < readAttempts; attempt++ {
		found, err = known.readAll(dir, skip)
	}
	if err != nil {
		return nil, fmt.Errorf("read the stored log ends: %w", err)
	}
	return found, nil
}

func (known files) readAll(dir vfs.Dir, skip string) (files, error) {
	entries, err := dir.List()
	if err != nil {
		return nil, err
	}
	found := files{}
	for _, entry := range entries {
		if _, ours := nodeOf(entry.Name); !ours || entry.IsDir || entry.Name == skip {
			continue
		}
		found[entry.Name], err = known[entry.Name].readOn(dir, entry.Name)
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

// readOn returns f with the entries that were appended since.
func (f file) readOn(dir vfs.Dir, name string) (file, error) {
	handle, err := dir.Open(name)
	if err != nil {
		return f, err
	}
	handle = vfs.Direct(handle) // another machine writes it
	defer handle.Close()
	size, err := handle.Size()
	if err != nil || size <= f.settled {
		return f, err
	}
	data := make([]byte, min(size-f.settled, maxRead))
	n, err := handle.ReadAt(data, f.settled)
	if err != nil && !errors.Is(err, io.EOF) {
		return f, err
	}
	added, settled := decode(data[:n])
	ends := make(table, len(f.ends))
	maps.Copy(ends, f.ends)
	ends.merge(added)
	return file{ends: ends, settled: f.settled + int64(settled)}, nil
}
