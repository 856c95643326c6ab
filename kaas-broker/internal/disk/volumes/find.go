package volumes

import (
	"context"
	"errors"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Close closes the file systems that Run has opened. The volumes must not be used afterwards.
func (p *Pool) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var errs []error
	for _, fs := range p.opened {
		errs = append(errs, fs.Close())
	}
	p.opened = nil
	return errors.Join(errs...)
}

// find returns the volume that is at the path now: the one that was there before, if it is the same
// and still answers, or a new one.
func (m *monitor) find(ctx context.Context) (*storage.Volume, error) {
	fs, err := m.pool.options.Open(m.member)
	if err != nil {
		return nil, explain(err)
	}
	v, err := m.examine(fs)
	if err != nil || !m.pool.keep(ctx, fs, v) {
		err = errors.Join(err, fs.Close())
	}
	return v, err
}

// keep notes the file system of a volume that is new to the pool, to be closed with it.
func (p *Pool) keep(ctx context.Context, fs vfs.FS, v *storage.Volume) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if v.FS() != fs || ctx.Err() != nil {
		return false
	}
	p.opened = append(p.opened, fs)
	return true
}

func (m *monitor) examine(fs vfs.FS) (*storage.Volume, error) {
	o := m.pool.options.Volume
	o.ID = m.member.Name
	if before := m.volume(); before != nil {
		if err := storage.CheckIdentity(fs, o); err != nil {
			return nil, m.explainIdentity(err, true)
		}
		// An evicted mount may still report its free space, so the identity file is looked for
		// there, too.
		if before.Refresh() == nil && before.CheckMounted() == nil {
			return before, nil
		}
		// It was mounted anew, and what was opened before is of no use any more.
	}
	return m.open(fs, o)
}

// keepKnown records an online volume again after a cleanup of empty directories. Without the record,
// the next start would take its bare mount point for a new volume. It does not wait long, because a
// cluster directory that hangs must not stop the checks of this volume.
func (m *monitor) keepKnown(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	cluster := m.pool.options.Cluster
	_ = vfs.BoundedCall{Slots: m.recording}.Run(ctx, func() error { // the next check repeats it
		if known, err := cluster.VolumeKnown(m.member.Name); err != nil || known {
			return err
		}
		return cluster.KnowVolume(m.member.Name)
	})
}

// open opens a volume, and writes the identity file of a new one.
//
// Only the holder of the cluster directory's claim writes one, and never on a volume that is already
// known, so a broker on which the volume is not mounted does not take another directory for it. The
// volume is recorded as known after it has the file, so a crash in between only repeats this step.
func (m *monitor) open(fs vfs.FS, o storage.VolumeOptions) (*storage.Volume, error) {
	cluster := m.pool.options.Cluster
	known, err := cluster.VolumeKnown(o.ID)
	if err != nil {
		return nil, err
	}
	if admit := m.pool.options.AdmitNew; admit != nil && !known {
		if err := admit(m.member); err != nil {
			return nil, err
		}
	}
	o.Known = known || cluster.CheckClaim() != nil
	v, err := storage.OpenVolume(fs, o)
	if err != nil {
		return nil, m.explainIdentity(err, known)
	}
	if !known {
		if err := cluster.KnowVolume(o.ID); err != nil {
			return nil, err
		}
	}
	return v, nil
}
