package storage

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

// InitEmptyPartition is InitPartition without its listing, for a directory that the caller's own
// Mkdir has made. That Mkdir proves what the listing would: the directory was empty at one moment,
// and others may have come since. Use InitPartition for any directory that existed before.
func InitEmptyPartition(dir vfs.Dir, floor Epoch) error {
	_, err := (&manifest{Epoch: floor}).write(dir)
	return err
}
