package remotestore_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remotestore"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// flawed breaks the rule that one step of the check is named after.
type flawed struct {
	remote.Store
	step string
}

func (f flawed) Put(ctx context.Context, key string, body remote.Body) error {
	if f.step == "checksums" {
		data, _ := io.ReadAll(body.Reader)
		body = remote.Bytes(data)
	}
	return f.Store.Put(ctx, key, body)
}

func (f flawed) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	if f.step == "ranged reads" {
		offset = 0
	}
	return f.Store.Get(ctx, key, offset, length)
}

func (f flawed) List(ctx context.Context, prefix, after string, limit int) ([]remote.Object, error) {
	objects, err := f.Store.List(ctx, prefix, after, limit)
	if f.step == "sorted listings" {
		slices.Reverse(objects)
	}
	return objects, err
}

func (f flawed) Delete(ctx context.Context, key string) error {
	if f.step == "deletion" {
		return nil
	}
	return f.Store.Delete(ctx, key)
}

func TestCheckFindsFlaws(t *testing.T) {
	for _, step := range []string{"checksums", "ranged reads", "sorted listings", "deletion"} {
		store := remote.NewFS(vfs.NewMem(0))
		_, err := remotestore.Check(t.Context(), flawed{store, step})
		if !errors.Is(err, remotestore.ErrUnsafe) || !strings.HasPrefix(err.Error(), step) {
			t.Errorf("%s: %v", step, err)
		}
		if left, _ := store.List(t.Context(), "", "", 9); len(left) > 0 && step != "deletion" {
			t.Errorf("%s: %v is left", step, left)
		}
	}
}

func TestCheckTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := remotestore.Check(t.Context(), remotetest.NewFault(nil, remotetest.Hang))
		if err == nil || err.Error() != "access: no response within 30s" {
			t.Error(err)
		}
	})
}

func TestCheckRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fails := false
		store := remotetest.NewFault(remote.NewFS(vfs.NewMem(0)), func(_ context.Context, op remotetest.Op) error {
			if fails = !fails && !op.After; fails {
				return remote.ErrThrottled
			}
			return nil
		})
		if _, err := remotestore.Check(t.Context(), store); err != nil {
			t.Error(err)
		}
	})
}

func TestCheckSurvivesOneHungRequest(t *testing.T) {
	for _, kind := range []remotetest.Kind{remotetest.Put, remotetest.Get, remotetest.List, remotetest.Delete} {
		synctest.Test(t, func(t *testing.T) {
			hung := false
			store := remotetest.NewFault(remote.NewFS(vfs.NewMem(0)), func(ctx context.Context, op remotetest.Op) error {
				if op.Kind == kind && !hung {
					hung = true
					<-ctx.Done()
				}
				return ctx.Err()
			})
			if _, err := remotestore.Check(t.Context(), store); err != nil {
				t.Errorf("%s: %v", kind, err)
			}
		})
	}
}
