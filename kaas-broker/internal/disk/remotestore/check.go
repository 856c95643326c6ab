package remotestore

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// ErrUnsafe is a store that responds, but wrongly.
var ErrUnsafe = errors.New("the store is not safe for tiered storage")

const (
	stepTimeout = 30 * time.Second
	sampleBytes = 1 << 20
)

// Step is a part of a check that has passed.
type Step struct {
	Name         string `json:"name"`
	Milliseconds int64  `json:"milliseconds"`
}

// CheckURL is Check for the store at a URL, which it opens like Open. It holds a directory open
// instead, so that it leaves no identity file behind.
func CheckURL(ctx context.Context, location string, other Opener) ([]Step, error) {
	dir, err := directoryOf(location)
	if err != nil || dir == "" {
		store, err := Open(ctx, location, false, other)
		if err != nil {
			return nil, err
		}
		return Check(ctx, store)
	}
	var root vfs.FS
	err = withTimeout(ctx, func(ctx context.Context) error {
		return vfs.BoundedCall{}.Run(ctx, func() (err error) {
			root, err = vfs.OS(dir)
			return err
		})
	})
	if err != nil {
		return nil, fmt.Errorf("access: the store's directory is not available: %w", err)
	}
	defer root.Close()
	return Check(ctx, remote.NewFS(root))
}

// Check tests what tiered storage relies on, up to the first failure. It writes only below a new
// prefix, and deletes what it wrote.
func Check(ctx context.Context, store remote.Store) (passed []Step, err error) {
	c := &check{store: WithRetries(store), prefix: "kaas-check-" + rand.Text() + "/", sample: make([]byte, sampleBytes)}
	_, _ = rand.Read(c.sample) // never fails
	for _, step := range []struct {
		name string
		run  func(context.Context) error
	}{
		{"access", c.isEmpty},
		{"uploads", c.uploads},
		{"ranged reads", c.rangedReads},
		{"checksums", c.checksums},
		{"sorted listings", c.listings},
		{"deletion", c.deletion},
	} {
		began := time.Now()
		if err := withTimeout(ctx, step.run); err != nil {
			if withTimeout(context.WithoutCancel(ctx), c.deleteAll) != nil {
				err = fmt.Errorf("%w; objects may remain below %s", err, c.prefix)
			}
			return passed, fmt.Errorf("%s: %w", step.name, err)
		}
		passed = append(passed, Step{step.name, time.Since(began).Milliseconds()})
	}
	return passed, nil
}

func withTimeout(ctx context.Context, run func(context.Context) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, stepTimeout, fmt.Errorf("no response within %v", stepTimeout))
	defer cancel()
	return run(ctx)
}

type check struct {
	store   remote.Store
	prefix  string
	sample  []byte   // the content of object 1
	written []string // keys, also of failed puts
}

func (c *check) put(ctx context.Context, name string, body remote.Body) error {
	c.written = append(c.written, c.prefix+name)
	return c.store.Put(ctx, c.prefix+name, body)
}

func (c *check) expectList(ctx context.Context, after string, limit int, names ...string) error {
	var want []remote.Object
	for _, name := range names {
		object := remote.Object{Key: c.prefix + name}
		if name == "1" {
			object.Size = sampleBytes
		}
		want = append(want, object)
	}
	got, err := c.store.List(ctx, c.prefix, c.prefix+after, limit)
	if err == nil && !slices.Equal(got, want) {
		return fmt.Errorf("%w: it lists %v instead of %v", ErrUnsafe, got, want)
	}
	return err
}

func (c *check) isEmpty(ctx context.Context) error { return c.expectList(ctx, "", 10) }

// uploads writes twice, as a broker does after a timeout.
func (c *check) uploads(ctx context.Context) error {
	if err := c.put(ctx, "1", remote.Bytes(c.sample)); err != nil {
		return err
	}
	return c.put(ctx, "1", remote.Bytes(c.sample))
}

func (c *check) rangedReads(ctx context.Context) error {
	for _, r := range []struct{ from, to int64 }{{0, sampleBytes}, {1000, 70000}, {sampleBytes - 1, sampleBytes}} {
		got := make([]byte, r.to-r.from)
		if err := remote.ReadAt(ctx, c.store, c.prefix+"1", got, r.from); err != nil {
			return err
		}
		if !bytes.Equal(got, c.sample[r.from:r.to]) {
			return fmt.Errorf("%w: bytes %d to %d differ from those uploaded", ErrUnsafe, r.from, r.to)
		}
	}
	return nil
}

func (c *check) checksums(ctx context.Context) error {
	body := remote.Bytes(c.sample[:1000])
	body.MD5[0]++
	switch err := c.put(ctx, "damaged", body); {
	case err == nil:
		return fmt.Errorf("%w: it accepts an upload with a wrong Content-MD5", ErrUnsafe)
	case !errors.Is(err, remote.ErrChecksum):
		return err
	}
	return c.expectList(ctx, "", 10, "1")
}

func (c *check) listings(ctx context.Context) error {
	for _, name := range []string{"7", "3", "9", "0", "5"} {
		if err := c.put(ctx, name, remote.Bytes(nil)); err != nil {
			return err
		}
	}
	if err := c.expectList(ctx, "", 10, "0", "1", "3", "5", "7", "9"); err != nil {
		return err
	}
	return c.expectList(ctx, "2", 2, "3", "5")
}

func (c *check) deletion(ctx context.Context) error {
	if err := c.deleteAll(ctx); err != nil {
		return err
	}
	return c.isEmpty(ctx)
}

func (c *check) deleteAll(ctx context.Context) error {
	for _, key := range c.written {
		if err := c.store.Delete(ctx, key); err != nil {
			return err
		}
	}
	return nil
}
