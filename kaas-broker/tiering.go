package broker

import (
	"context"
	"crypto/fips140"
	"errors"
	"io"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remotestore"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// remoteTier is the store of tiered storage, and the check that this cluster owns it.
type remoteTier struct {
	store remote.Store // nil without a URL
	owner *remoteowner.Monitor
}

// openRemoteStore returns nil without a URL. It makes no request.
func (o *Options) openRemoteStore(ctx context.Context) (remote.Store, error) {
	c := o.Config
	if c.RemoteStorage.URL == "" {
		return nil, nil
	}
	if fips140.Enforced() {
		return nil, errors.New("tiered storage does not work with GODEBUG=fips140=only, because uploads have MD5 checksums; use fips140=on")
	}
	return remotestore.Open(ctx, c.RemoteStorage.URL, c.Storage.GroupAccess, o.OpenRemoteStore)
}

func closeRemoteStore(store remote.Store) error {
	if closer, is := store.(io.Closer); is {
		return closer.Close()
	}
	return nil
}

func (b *Broker) remoteOptions(cacheBytes int64) storage.RemoteOptions {
	c := b.config.RemoteStorage
	return storage.RemoteOptions{
		Store: b.remote.store, Owner: b.mayChangeRemoteStore, CopyMaxAge: c.CopyMaxAge, DeleteDelay: c.DeleteDelay,
		Verify:     func(ctx context.Context) error { return b.remote.owner.Verify(ctx) }, // the monitor is created later
		CacheBytes: cacheBytes, TaskInterval: c.TaskInterval, Copiers: c.Copiers, CopyBytesPerSecond: c.CopyBytesPerSecond,
	}
}

func (b *Broker) mayChangeRemoteStore() bool { return b.remote.owner.OK() }

func (b *Broker) monitorRemoteStore(ctx context.Context) error {
	b.remote.owner.Run(ctx)
	return nil
}
