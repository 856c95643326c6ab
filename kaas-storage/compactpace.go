package storage

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// pacedFile is an input or an output of a compaction, within the cleaner's rate limit. It reads in
// pieces.
type pacedFile struct {
	vfs.File

	pieces *pace.Pieces
	turn   pace.Turn
	wait   func(bytes int) error
}

func (r *compactionRun) paced(ctx context.Context, file vfs.File) pacedFile {
	p := r.p
	return pacedFile{file, &p.volume.Traffic.ReadPieces, p.volume.Background(ctx, volume.Compaction), func(bytes int) error {
		if p.essential {
			return nil
		}
		return p.engine.compaction.rate.Wait(ctx, int64(bytes))
	}}
}

func (f pacedFile) ReadAt(data []byte, position int64) (done int, err error) {
	if err := f.wait(len(data)); err != nil {
		return 0, err
	}
	err = f.pieces.Read(f.turn, data, position, func(piece []byte, at int64) error {
		n, err := f.File.ReadAt(piece, at)
		done += n
		return err
	})
	return done, err
}

func (f pacedFile) WriteAt(data []byte, position int64) (int, error) {
	if err := f.wait(len(data)); err != nil {
		return 0, err
	}
	return f.File.WriteAt(data, position)
}
