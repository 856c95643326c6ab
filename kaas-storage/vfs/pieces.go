package vfs

import "github.com/kaas-rs/kaas/kaas-storage/internal/pace"

// SyncInPieces wraps the target of a long copy, so that WriteAt syncs after each piece of about
// 25 to 50 ms. One large sync would delay all other calls of this machine to a file server. The last
// piece needs a call of Sync. After an error, both methods keep returning it. The result is not safe
// for concurrent use.
func SyncInPieces(file File) File {
	return &piecewiseFile{file, pace.Writer{File: file, Pieces: new(pace.Pieces)}}
}

type piecewiseFile struct {
	File

	writer pace.Writer
}

func (f *piecewiseFile) WriteAt(p []byte, off int64) (int, error) { return f.writer.WriteAt(p, off) }

func (f *piecewiseFile) Sync() error { return f.writer.Sync() }
