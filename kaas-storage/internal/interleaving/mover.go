package interleaving

import (
	"context"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// copyName is the directory that the leader of an epoch moves the partition to. It is on the same
// server, so a crash can lose changes in either directory.
func copyName(epoch storage.Epoch) string { return fmt.Sprintf("%s.%08x", directory, epoch) }

// Move moves the partition to another volume.
func Move() Step {
	return Step{"move", func(o *Owner) {
		if o.lead == nil {
			return
		}
		err := o.move(o.lead.partition)
		o.note("move ends", "", err)
	}}
}

func (o *Owner) move(p *storage.Partition) error {
	volume, err := storage.OpenVolume(vfs.NewMem(16<<20), storage.VolumeOptions{ClusterID: "c", ID: "other"})
	if err != nil {
		return err
	}
	dir, err := o.makeCopy(copyName(p.Epoch()))
	if err != nil {
		return err
	}
	return p.Move(context.Background(), storage.MoveOptions{Volume: volume, Dir: dir})
}

func (o *Owner) makeCopy(name string) (vfs.Dir, error) {
	root, err := o.fs.OpenDir(".")
	if err != nil {
		return nil, err
	}
	defer root.Close()
	if err := root.Mkdir(name); err != nil {
		return nil, err
	}
	if err := root.Sync(); err != nil {
		return nil, err
	}
	return root.OpenDir(name)
}

// takeWhereItIs begins at the partition's original directory, and follows its moves.
func (o *Owner) takeWhereItIs() (*storage.Partition, error) {
	for name := directory; ; {
		dir, err := o.fs.OpenDir(name)
		if err != nil {
			return nil, err
		}
		p, err := o.engine.Take(context.Background(), dir, storage.TakeOptions{Label: o.name, Config: o.world.plan.Config, RemotePrefix: remotePrefix, Lazy: o.world.plan.Lazy})
		var moved *storage.MovedError
		if !errors.As(err, &moved) {
			return p, err
		}
		name = copyName(moved.Epoch)
	}
}
