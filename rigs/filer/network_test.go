package main

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

func TestCallsQueueForTheBandwidth(t *testing.T) {
	type call struct {
		mount, megabytes int // a rename has 0
		want             time.Duration
	}
	const second = time.Second
	for name, test := range map[string]struct {
		first, later limits // later applies after a second
		calls        []call
	}{
		"no limit":                       {calls: []call{{1, 100, 0}, {1, 0, 0}}},
		"mounts share it":                {limits{Speed: 10}, limits{Speed: 10}, []call{{1, 10, 2 * second}, {2, 20, 3 * second}}},
		"a rename waits for its mount":   {limits{Speed: 10}, limits{Speed: 10}, []call{{1, 30, 3 * second}, {1, 0, 3 * second}, {2, 0, 0}}},
		"it shrinks during a sync":       {limits{Speed: 10}, limits{Speed: 5}, []call{{1, 20, 3 * second}}},
		"the limit ends":                 {limits{Speed: 10}, limits{}, []call{{1, 100, second}}},
		"a hung mount delays no other":   {limits{Hung: []int{1}}, limits{}, []call{{1, 0, second}, {2, 100, 0}}},
		"a hung mount saves up no bytes": {limits{10, []int{1}}, limits{Speed: 10}, []call{{1, 10, 2 * second}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, began := &server{calls: map[string]int64{}}, time.Now()
				store := fuse.NewDefaultRawFileSystem()
				mounts := []*client{1: newClient(store, s, 0), 2: newClient(store, s, 0)}
				s.network.limit(test.first)
				var calls sync.WaitGroup
				for _, c := range test.calls {
					calls.Go(func() {
						if mount := mounts[c.mount]; c.megabytes == 0 {
							mount.change("rename")
						} else {
							mount.cache.wrote(1, 0, int64(c.megabytes)*1e6)
							mount.send(1)
						}
						if took := time.Since(began); (took - c.want).Abs() > 10*time.Millisecond {
							t.Errorf("%+v took %v", c, took)
						}
					})
					synctest.Wait()
				}
				time.Sleep(second)
				s.network.limit(test.later)
				calls.Wait()
			})
		})
	}
}

func TestBadLimitsKeepTheLastOnes(t *testing.T) {
	s, file := &server{}, filepath.Join(t.TempDir(), "limits.json")
	for i, text := range []string{`{"speed": 2.5}`, `{"speed": 1`, `{"speed": -1}`, `{"sped": 1}`, `{"hung": [1]}`} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := s.readLimits(file); (err == nil) != (i == 0) || s.network.limits.Speed != 2.5 {
			t.Errorf("%s: limits %v, error %v", text, s.network.limits, err)
		}
	}
}
