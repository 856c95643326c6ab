package config

import (
	"fmt"
	"math"
	"net/url"
	"path/filepath"
	"slices"
	"time"
)

// RemoteStorage configures tiered storage (KIP-405).
type RemoteStorage struct {
	// URL names the remote store. Empty disables tiered storage.
	URL string
	// CacheBytes bounds the memory of remote reads.
	CacheBytes int64
	// TaskInterval is the time between two checks for records to upload or delete.
	TaskInterval time.Duration
	// Copiers is the number of concurrent uploads.
	Copiers int
	// CopyBytesPerSecond limits all uploads of this broker together; 0 means no limit.
	CopyBytesPerSecond int64
	// CopyMaxAge is how long a record may wait for its upload; 0 means no limit.
	CopyMaxAge time.Duration
	// DeleteDelay is how long the objects of deleted records and topics stay in the store.
	DeleteDelay time.Duration
	// FetchMaxWait is how long a Fetch without records waits for the store.
	FetchMaxWait time.Duration
	// ListOffsetsTimeout bounds a search of the store, unless the request has a timeout of its own.
	ListOffsetsTimeout time.Duration
}

// RemoteStorage returns the settings of tiered storage under these values.
func (v Values) RemoteStorage() RemoteStorage {
	r := RemoteStorage{
		URL:                v.value(keyRemoteURL).Text(),
		CacheBytes:         v.value(keyRemoteCache).Int64(),
		TaskInterval:       v.value(keyRemoteInterval).Milliseconds(),
		Copiers:            int(v.value(keyRemoteCopiers).Int64()),
		CopyBytesPerSecond: v.value(keyRemoteCopyRate).Int64(),
		DeleteDelay:        v.value(keyRemoteDeleteDelay).Milliseconds(),
		FetchMaxWait:       v.value(keyRemoteFetchWait).Milliseconds(),
		ListOffsetsTimeout: v.value(keyRemoteListTimeout).Milliseconds(),
	}
	if r.CopyBytesPerSecond == math.MaxInt64 {
		r.CopyBytesPerSecond = 0
	}
	if age := v.value(keyRemoteCopyAge).Milliseconds(); age >= 0 {
		r.CopyMaxAge = max(age, time.Millisecond)
	}
	return r
}

func (b *builder) remoteStorage(c *Config) RemoteStorage {
	enabled := b.values.value(keyRemoteEnable).Bool()
	switch {
	case !b.values.Set(keyRemoteURL):
		if enabled { // not an error, so that a configuration of Kafka's plugins still starts
			b.warn(b.origin(keyRemoteEnable), keyRemoteEnable, "has no effect without "+keyRemoteURL+" (--remote-storage)")
			b.tell(keyRemoteEnable, "false")
		}
	case !enabled && b.values.Set(keyRemoteEnable):
		b.reject(b.origin(keyRemoteURL), fmt.Errorf("%w: %s is set, and %s is false", ErrConflict, keyRemoteURL, keyRemoteEnable))
	default:
		b.checkRemoteURL(c)
		b.tell(keyRemoteEnable, "true")
	}
	return b.values.RemoteStorage()
}

// checkRemoteURL leaves the details to the store. It hides the URL, which may contain a credential.
func (b *builder) checkRemoteURL(c *Config) {
	u, err := url.Parse(b.text(keyRemoteURL))
	switch {
	case err != nil || u.Scheme == "" || u.Opaque != "":
		b.rejectValue(keyRemoteURL, "[hidden]", "Value must be s3://BUCKET/PREFIX or file:///DIRECTORY")
	case u.User != nil:
		b.rejectValue(keyRemoteURL, "[hidden]", "Credentials belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, not in the URL")
	case c.Mode == ModeDev:
		b.warn(b.origin(keyRemoteURL), keyRemoteURL, "is set without a data directory: when the broker stops, its objects stay in the store unused")
	case u.Scheme == "file" && slices.ContainsFunc(append(c.paths(), c.ClusterDir), func(dir string) bool { return isWithin(dir, u.Path) }):
		b.rejectValue(keyRemoteURL, u.Path, "The directory must be outside the volumes and the cluster directory")
	}
}

// isWithin reports whether the absolute path is dir or below it.
func isWithin(dir, path string) bool {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return false
	}
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}
