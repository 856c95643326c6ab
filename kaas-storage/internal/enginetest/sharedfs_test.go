package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func openLogOn(t *testing.T, disk vfs.FS) *storage.Log {
	t.Helper()
	log, err := storage.OpenLog(t.Context(), disk, "p")
	must.Succeed(t, err)
	t.Cleanup(func() { _ = log.Close(context.Background()) })
	return log
}

func appendOne(t *testing.T, log *storage.Log) error {
	t.Helper()
	_, err := log.Append(t.Context(), storage.Record{Value: []byte("value")})
	return err
}

// Each client hides a removal from the checks that are weaker than its mount needs, and from no other.
func TestReplacedLeaderOnAStaleClient(t *testing.T) {
	for staleness, mount := range map[faultfs.Staleness]vfs.Mount{
		faultfs.Coherent:         {Type: "nfs4", Options: "hard"},
		faultfs.SoftTimeout:      {Type: "nfs4", Options: "softerr"},
		faultfs.CachedAttributes: {Type: "fuse.glusterfs"},
		faultfs.Trash:            {Type: "fuse.juicefs"},
		faultfs.IgnoredSetattr:   {Type: "fuse.mfs"},
	} {
		for _, check := range []vfs.ClaimCheck{vfs.CheckStatx, vfs.CheckSetattr, vfs.CheckSetxattr} {
			t.Run(fmt.Sprintf("%s %s %v", mount.Type, mount.Options, check), func(t *testing.T) {
				server := vfs.NewMem(0)
				client := faultfs.NewStale(server, check)
				old := openLogOn(t, client)
				must.Succeed(t, appendOne(t, old))
				client.Set(staleness)
				must.Succeed(t, appendOne(t, openLogOn(t, server)))
				err := appendOne(t, old)
				if acknowledged := err == nil; acknowledged != (check < mount.NeededCheck()) {
					t.Errorf("append of the replaced leader: %v", err)
				}
			})
		}
	}
}

// The tests of package vfs show that a check is one statx on a local disk and on hard NFS.
func TestCommitIsOneWriteOneSyncAndOneCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var calls []vfs.OpKind
		takeCalls := func() (taken []vfs.OpKind) {
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			taken, calls = calls, nil
			return taken
		}
		v := newOnVolume(t, faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
			mu.Lock()
			defer mu.Unlock()
			if op.After {
				calls = append(calls, op.Kind)
			}
			return nil
		}), storage.VolumeOptions{})
		p, err := v.take()
		must.Succeed(t, err)
		commit := func() {
			builder := batch.NewBuilder()
			builder.Add(0, nil, []byte("value"))
			b, err := builder.Build()
			must.Succeed(t, err)
			ticket, err := p.Append(b, storage.AppendOptions{})
			must.Succeed(t, err)
			must.Succeed(t, ticket.WaitDurable(t.Context()))
		}
		commit() // creates the segment
		takeCalls()
		commit()
		if got, want := takeCalls(), []vfs.OpKind{vfs.OpWriteVec, vfs.OpSync, vfs.OpCheck}; !slices.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	})
}

// onVolume is an engine with one partition directory on a client of a shared file system.
type onVolume struct {
	t      *testing.T
	engine *storage.Engine
	volume *storage.Volume
}

func newOnVolume(t *testing.T, disk vfs.FS, o storage.VolumeOptions) *onVolume {
	t.Helper()
	o.ClusterID, o.ID = "c", "v"
	volume, err := storage.OpenVolume(disk, o)
	must.Succeed(t, err)
	must.Succeed(t, disk.MkdirAll("p"))
	dir, err := disk.OpenDir("p")
	must.Succeed(t, err)
	must.Succeed(t, errors.Join(storage.InitPartition(dir, 0), dir.Close()))
	engine, err := storage.NewEngine(storage.Options{})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = engine.Close() })
	return &onVolume{t, engine, volume}
}

func (v *onVolume) dir() vfs.Dir {
	dir, err := v.volume.FS().OpenDir("p")
	must.Succeed(v.t, err)
	return dir
}

func (v *onVolume) takeDir(dir vfs.Dir) (*storage.Partition, error) {
	return v.engine.Take(v.t.Context(), dir, storage.TakeOptions{Label: "p", Volume: v.volume, Config: storage.DefaultConfig()})
}

func (v *onVolume) take() (*storage.Partition, error) { return v.takeDir(v.dir()) }

func (v *onVolume) names() []vfs.Entry {
	dir := v.dir()
	defer dir.Close()
	entries, err := dir.List()
	must.Succeed(v.t, err)
	return entries
}

func TestTakeoverConfirmsTheRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := faultfs.NewStale(vfs.NewMem(0), vfs.CheckStatx)
		v := newOnVolume(t, client, storage.VolumeOptions{})
		_, err := v.take()
		must.Succeed(t, err)
		synctest.Wait() // for the removal of the old manifest
		client.Set(faultfs.Trash)
		if _, err := v.take(); !errors.Is(err, storage.ErrRemovalUnnoticed) || !errors.Is(err, storage.ErrNotFencing) {
			t.Fatalf("takeover: %v", err)
		}
		before := v.names()
		if _, err := v.take(); !errors.Is(err, storage.ErrNotFencing) || !errors.Is(v.volume.FencingError(), storage.ErrNotFencing) {
			t.Fatalf("next takeover: %v; volume: %v", err, v.volume.FencingError())
		}
		if after := v.names(); !slices.Equal(before, after) {
			t.Errorf("a refused takeover has changed %v to %v", before, after)
		}
		client.Set(faultfs.Coherent)
		if _, err := v.take(); err != nil || v.volume.FencingError() != nil {
			t.Errorf("after the repair: %v; volume: %v", err, v.volume.FencingError())
		}
	})
}

func TestAllowUnsafeToleratesAVolumeThatDoesNotFence(t *testing.T) {
	client := faultfs.NewStale(vfs.NewMem(0), vfs.CheckStatx)
	client.Set(faultfs.Trash)
	v := newOnVolume(t, client, storage.VolumeOptions{AllowUnsafe: true})
	for range 2 {
		if _, err := v.take(); err != nil || !errors.Is(v.volume.FencingError(), storage.ErrNotFencing) {
			t.Fatalf("takeover: %v; volume: %v", err, v.volume.FencingError())
		}
	}
}

// A claim that passes its check because it still exists says nothing against the file system.
func TestRemovalThatIsNoProof(t *testing.T) {
	const name = "leader.00000001"
	for title, race := range map[string]func(dir vfs.Dir) error{
		"a server crash undoes the removal": func(vfs.Dir) error { return nil },
		"the holder has moved the partition": func(dir vfs.Dir) error {
			return errors.Join(dir.Rename(name, "moved.00000001.bulk"), dir.Mkdir(name), dir.Rmdir(name))
		},
	} {
		t.Run(title, func(t *testing.T) {
			root, err := vfs.NewMem(0).OpenDir(".")
			must.Succeed(t, err)
			must.Succeed(t, root.Mkdir(name))
			dir := lenientDir{root, lenientFS{rmdir: func(func() error) error { return race(root) }}}
			must.Succeed(t, claim.Remove(dir, name))
		})
	}
}

func TestDeadMountIsNotADeletion(t *testing.T) {
	client := faultfs.NewStale(vfs.NewMem(0), vfs.CheckAuto)
	v := newOnVolume(t, client, storage.VolumeOptions{})
	leader, err := v.take()
	must.Succeed(t, err)
	must.Succeed(t, v.volume.CheckMounted())
	opened := v.dir()
	root, err := v.volume.OpenDir(".")
	must.Succeed(t, err)
	client.Set(faultfs.Evicted)
	_, takeover := v.takeDir(opened)
	_, open := v.volume.OpenDir("p")
	for what, err := range map[string]error{
		"takeover": takeover, "open": open, "mounted": v.volume.CheckMounted(), "free space": v.volume.Refresh(),
		"check":    leader.Confirm(t.Context(), time.Now()),
		"deletion": storage.DestroyPartition(t.Context(), root, "p"),
	} {
		deleted := errors.Is(err, fs.ErrNotExist) || errors.Is(err, storage.ErrDeleted) || errors.Is(err, storage.ErrFenced)
		if !errors.Is(err, vfs.ErrMountLost) || deleted {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// sizedFS reports a size of its own.
type sizedFS struct {
	vfs.FS
	usage *vfs.Usage
}

func (f sizedFS) Usage() (vfs.Usage, error) { return *f.usage, nil }

func TestLargestVolumesAndLimits(t *testing.T) {
	for name, c := range map[string]struct {
		options storage.VolumeOptions
		free    int64
		full    bool
	}{
		"no limit":       {storage.VolumeOptions{}, math.MaxInt64, false},
		"a share":        {storage.VolumeOptions{MinFreePercent: 90}, math.MaxInt64, false},
		"a share, used":  {storage.VolumeOptions{MinFreePercent: 90}, math.MaxInt64 / 2, true},
		"largest margin": {storage.VolumeOptions{MinFree: math.MaxInt64 - 10}, math.MaxInt64 - 5, true},
	} {
		t.Run(name, func(t *testing.T) {
			usage := vfs.Usage{Total: math.MaxInt64}
			volume, err := storage.OpenVolume(sizedFS{vfs.NewMem(0), &usage}, c.options)
			must.Succeed(t, err)
			usage.Free = c.free
			must.Succeed(t, volume.Refresh())
			if volume.Full() != c.full {
				t.Errorf("full: %t", volume.Full())
			}
		})
	}
}
