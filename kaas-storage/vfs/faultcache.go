package vfs

// faultCache is the Cache of a file of a Fault. To the hook, a direct read is an OpReadAt.
type faultCache struct {
	Cache

	file *faultFile
}

// Cache is for CacheOf.
func (f *faultFile) Cache() Cache {
	if inner := CacheOf(f.inner); inner != nil {
		return faultCache{inner, f}
	}
	return nil
}

func (c faultCache) ReadDirect(p []byte, off int64) (int, error) {
	return c.file.read(c.Cache.ReadDirect, p, off)
}
