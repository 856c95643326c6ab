package faultfs

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

// faultCache is the Cache of a file of a Fault. To the hook, a direct read is an OpReadAt.
type faultCache struct {
	vfs.Cache

	file *faultFile
}

// Cache is for CacheOf.
func (f *faultFile) Cache() vfs.Cache {
	if inner := vfs.CacheOf(f.inner); inner != nil {
		return faultCache{inner, f}
	}
	return nil
}

func (c faultCache) ReadDirect(p []byte, off int64) (int, error) {
	return c.file.read(c.Cache.ReadDirect, p, off)
}
