package repair

import (
	"context"
	"errors"
	"io"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remotestore"
)

// WithRemote runs work with the store of tiered storage, if one is configured and the mode needs it.
func WithRemote(ctx context.Context, c *config.Config, mode RemoteMode, open remotestore.Opener, work func(Remote) error) error {
	r := Remote{Mode: mode}
	if c.RemoteStorage.URL == "" || !r.adopts() {
		return work(r)
	}
	store, err := remotestore.Open(ctx, c.RemoteStorage.URL, c.Storage.GroupAccess, open)
	if err != nil {
		return err
	}
	r.Store = remotestore.WithRetries(store)
	err = work(r)
	if closer, is := store.(io.Closer); is {
		err = errors.Join(err, closer.Close())
	}
	return err
}
