package volumes

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// probeFile is a file in the root of a volume. It stays open, so a probe takes two file calls. They
// bypass the log engine's call slots, whose queue would measure the load and not the mount.
//
// Nothing reads the file, so a partial write, or one by a replaced process with the same node id,
// does no harm.
type probeFile struct {
	name   string
	volume *storage.Volume // that file is on
	file   vfs.File        // nil while it is closed
	block  [4096]byte
}

// write returns the time of one write with its sync.
func (p *probeFile) write(volume *storage.Volume) (time.Duration, error) {
	if p.file == nil || p.volume != volume {
		if err := p.open(volume); err != nil {
			return 0, err
		}
	}
	_, _ = rand.Read(p.block[:]) // some file systems skip a write that changes nothing
	began := time.Now()
	_, err := p.file.WriteAt(p.block[:], 0)
	if err == nil {
		err = p.file.Sync()
	}
	if err != nil {
		p.close()
	}
	return time.Since(began), err
}

// open replaces an existing file, which may be damaged or belong to another user.
func (p *probeFile) open(volume *storage.Volume) error {
	p.close()
	root, err := volume.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	file, err := root.Create(p.name)
	if errors.Is(err, fs.ErrExist) {
		if err = root.Remove(p.name); err == nil {
			file, err = root.Create(p.name)
		}
	}
	if err == nil {
		p.volume, p.file = volume, file
	}
	return err
}

func (p *probeFile) close() {
	if p.file != nil {
		_ = p.file.Close()
		p.file = nil
	}
}

func (p *probeFile) remove() error {
	if p.file == nil {
		return nil
	}
	p.close()
	root, err := p.volume.OpenDir(".")
	if err != nil {
		return err
	}
	return errors.Join(root.Remove(p.name), root.Close())
}
