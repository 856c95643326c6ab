package remotetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// Run tests the contract of remote.Store. open returns an empty store for each subtest.
func Run(t *testing.T, open func(*testing.T) remote.Store) {
	for _, test := range []struct {
		name string
		run  func(suite)
	}{
		{"ranges", suite.ranges},
		{"failed puts", suite.failedPuts},
		{"delete", suite.deletion},
		{"order", suite.order},
		{"either order", suite.eitherOrder},
		{"pages", suite.pages},
		{"keys", suite.keys},
		{"concurrency", suite.concurrency},
		{"canceled", suite.canceled},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(suite{t, open(t)}) })
	}
}

type suite struct {
	*testing.T
	store remote.Store
}

func (s suite) expect(what string, err, want error) {
	s.Helper()
	if !errors.Is(err, want) {
		s.Fatalf("%s: got %v, want %v", what, err, want)
	}
}

// put stores objects whose content is their key.
func (s suite) put(keys ...string) {
	s.Helper()
	var group errgroup.Group
	group.SetLimit(8)
	for _, key := range keys {
		group.Go(func() error { return s.store.Put(s.Context(), key, remote.Bytes([]byte(key))) })
	}
	s.expect("put", group.Wait(), nil)
}

func (s suite) get(key string, offset, length int64) ([]byte, error) {
	r, err := s.store.Get(s.Context(), key, offset, length)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(r)
	return data, errors.Join(err, r.Close())
}

// expectList compares a listing with what a store of these sorted keys must return.
func (s suite) expectList(keys []string, prefix, after string, limit int) {
	s.Helper()
	var want []remote.Object
	for _, key := range keys {
		if strings.HasPrefix(key, prefix) && key > after && len(want) < limit {
			want = append(want, remote.Object{Key: key, Size: int64(len(key))})
		}
	}
	if got, err := s.store.List(s.Context(), prefix, after, limit); err != nil || !slices.Equal(got, want) {
		s.Errorf("List(%q, %q, %d) = %v, %v; want %v", prefix, after, limit, got, err, want)
	}
}

func (s suite) ranges() {
	const size = 9<<20 + 3 // more than one chunk of a server
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	for range 2 {
		s.expect("put", s.store.Put(s.Context(), "a/b", remote.Bytes(content)), nil)
	}
	for _, r := range [][2]int64{{0, size}, {0, 1}, {size - 1, 1}, {4<<20 - 1, 4<<20 + 2}} {
		if got, err := s.get("a/b", r[0], r[1]); err != nil || !bytes.Equal(got, content[r[0]:][:r[1]]) {
			s.Errorf("range %v: %d bytes that differ, %v", r, len(got), err)
		}
	}
	for _, r := range [][2]int64{{0, 0}, {-1, 1}, {size - 1, 2}, {size, 1}, {size + 9, 1}, {2, math.MaxInt64}} {
		_, err := s.get("a/b", r[0], r[1])
		s.expect(fmt.Sprint("range ", r), err, remote.ErrRange)
	}
	s.expect("put of no bytes", s.store.Put(s.Context(), "e/empty", remote.Bytes(nil)), nil)
	if got, err := s.store.List(s.Context(), "e/", "", 9); err != nil || !slices.Equal(got, []remote.Object{{Key: "e/empty"}}) {
		s.Errorf("the empty object is listed as %v, %v", got, err)
	}
}

func (s suite) failedPuts() {
	s.put("a/old")
	for _, key := range []string{"a/old", "a/new"} {
		body := remote.Bytes([]byte(key))
		body.Reader = strings.NewReader("wrong")
		s.expect("wrong content", s.store.Put(s.Context(), key, body), remote.ErrChecksum)
		for _, body.Reader = range []io.Reader{strings.NewReader("a"), iotest.ErrReader(io.ErrClosedPipe)} {
			if s.store.Put(s.Context(), key, body) == nil {
				s.Error("an incomplete body was accepted")
			}
		}
	}
	s.expectList([]string{"a/old"}, "", "", 9)
	if got, err := s.get("a/old", 0, 5); err != nil || string(got) != "a/old" {
		s.Errorf("failed puts changed the object to %q, %v", got, err)
	}
}

func (s suite) deletion() {
	s.put("a/b/1", "a/b/2", "a/c/1")
	for _, key := range []string{"a/b/1", "a/b/1", "a/c/1", "never/there"} {
		s.expect("delete "+key, s.store.Delete(s.Context(), key), nil)
		_, err := s.get(key, 0, 1)
		s.expect("get "+key, err, remote.ErrNotFound)
	}
	s.expectList([]string{"a/b/2"}, "", "", 9)
	s.expectList(nil, "a/c/", "", 9)
}

// eitherOrder has keys on which the two allowed orders differ. Paging must still find each once.
func (s suite) eitherOrder() {
	keys := []string{"c/t-dlq/1/a", "c/t.v2/1/a", "c/t/1/a", "c/t/2/a", "c/u/1/a"}
	s.put(keys...)
	for limit := 1; limit <= len(keys); limit++ {
		var got []string
		after := ""
		for range keys {
			page, err := s.store.List(s.Context(), "c/", after, limit)
			s.expect("list", err, nil)
			for _, object := range page {
				got, after = append(got, object.Key), object.Key
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, keys) {
			s.Errorf("pages of %d have %v, want %v", limit, got, keys)
		}
	}
}

func (s suite) order() {
	keys := []string{"c/T/1/a", "c/t/1/05-a", "c/t/1/07-a", "c/t/10/a", "c/t/2/a", "c/t_/1/a", "d"}
	s.put(keys...)
	for _, prefix := range []string{"", "c/", "c/t/", "c/t/1/", "none/"} {
		for _, after := range append([]string{"", "c/t/", "c/t/1/05", "c/t/1/06", "c/t/1/~", "c/t0", "z"}, keys...) {
			s.expectList(keys, prefix, after, 1)
			s.expectList(keys, prefix, after, 99)
		}
	}
}

func (s suite) pages() {
	keys := make([]string, remote.PageSize+2)
	for i := range keys {
		keys[i] = fmt.Sprintf("p/%d/%04d", i/600, i)
	}
	s.put(keys...)
	s.expectList(keys, "p/", "", remote.PageSize+1)
	s.expectList(keys, "p/", keys[0], math.MaxInt)
	var got []string
	for object, err := range remote.All(s.Context(), s.store, "p/", "") {
		s.expect("list", err, nil)
		got = append(got, object.Key)
	}
	if !slices.Equal(got, keys) {
		s.Errorf("All returned %d keys that differ from the %d stored ones", len(got), len(keys))
	}
}

func (s suite) keys() {
	valid := []string{"k/.hidden/x", "k/a b+c&d=%2F<é>", "k/" + strings.Repeat("t", 249) + "/x"}
	s.put(valid...)
	s.expectList(valid, "k/", "", 9)
	for _, key := range []string{"", "/a", "a/", "a//b", "../a", "a/./b", "a/~b", "a\nb", strings.Repeat("a/", 400) + "a"} {
		s.expect("put "+key, s.store.Put(s.Context(), key, remote.Bytes(nil)), remote.ErrKey)
		s.expect("delete "+key, s.store.Delete(s.Context(), key), remote.ErrKey)
		_, err := s.get(key, 0, 1)
		s.expect("get "+key, err, remote.ErrKey)
		_, err = s.store.List(s.Context(), key+"/", "", 1)
		s.expect("list "+key, err, remote.ErrKey)
	}
}

// concurrency keeps emptying a prefix that others write to.
func (s suite) concurrency() {
	var group errgroup.Group
	group.SetLimit(3)
	for i := range 60 {
		group.Go(func() error {
			key := fmt.Sprintf("a/b/%d", i)
			if err := s.store.Put(s.Context(), key, remote.Bytes(nil)); err != nil {
				return err
			}
			listed, err := s.store.List(s.Context(), "a/b/", "", 99)
			if err == nil && !slices.Contains(listed, remote.Object{Key: key}) {
				err = fmt.Errorf("%s is not listed after its put", key)
			}
			return errors.Join(err, s.store.Delete(s.Context(), key))
		})
	}
	s.expect("concurrent calls", group.Wait(), nil)
	s.expectList(nil, "", "", 9)
}

func (s suite) canceled() {
	ctx, cancel := context.WithCancel(s.Context())
	cancel()
	s.expect("put", s.store.Put(ctx, "a", remote.Bytes(nil)), context.Canceled)
	s.expect("get", remote.ReadAt(ctx, s.store, "a", make([]byte, 1), 0), context.Canceled)
	s.expect("delete", s.store.Delete(ctx, "a"), context.Canceled)
	_, err := s.store.List(ctx, "", "", 1)
	s.expect("list", err, context.Canceled)
}
