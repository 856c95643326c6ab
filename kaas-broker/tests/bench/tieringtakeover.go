package main

import (
	"context"
	"errors"
	"io"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// takeoverCalls is what it takes to open a log with so many remote segments.
type takeoverCalls struct {
	Segments int64 `json:"remoteSegments"`
	Files    int64 `json:"fileCalls"`
	Store    int64 `json:"storeCalls"`
}

// takeover counts calls and measures no time, so it uses the log engine alone, in memory.
func (t *tieringRun) takeover(ctx context.Context, quick bool) (err error) {
	segments := 100_000
	if quick {
		segments = 1000
	}
	if t.report.Untiered, err = countTakeover(ctx, 2, false); err != nil {
		return err
	}
	t.report.Tiered, err = countTakeover(ctx, segments, true)
	return err
}

// countTakeover writes a segment for each record. Only the last one stays on the volume.
func countTakeover(ctx context.Context, records int, tiered bool) (takeoverCalls, error) {
	config := storage.DefaultLogConfig()
	config.SegmentBytes = 64
	config.Remote = storage.RemoteConfig{Enabled: tiered, LocalRetentionAge: -1, LocalRetentionBytes: 1}
	disk, store := vfs.NewMem(0), &recentKeys{}
	options := []storage.LogOption{
		storage.WithConfig(config), storage.WithRemotePrefix("log/"),
		storage.WithOptions(storage.Options{Remote: storage.RemoteOptions{Store: store, TaskInterval: -1}}),
	}
	log, err := storage.OpenLog(ctx, disk, "log", options...)
	if err != nil {
		return takeoverCalls{}, err
	}
	for i := 0; i < records && err == nil; i++ {
		if _, err = log.Append(ctx, storage.Record{}); tiered {
			err = errors.Join(err, log.Partition().Tier(ctx))
		} else {
			err = errors.Join(err, log.Trim(ctx, int64(i)))
		}
	}
	if err := errors.Join(err, log.Close(ctx)); err != nil {
		return takeoverCalls{}, err
	}
	var files atomic.Int64
	store.calls.Store(0)
	log, err = storage.OpenLog(ctx, faultfs.NewFault(disk, func(op vfs.Op) error {
		if op.After {
			files.Add(1)
		}
		return nil
	}), "log", options...)
	if err != nil {
		return takeoverCalls{}, err
	}
	calls := takeoverCalls{Segments: store.puts, Files: files.Load(), Store: store.calls.Load()}
	return calls, log.Close(ctx)
}

// recentKeys is a store that keeps only the last keys and no content, which is enough for uploads.
type recentKeys struct {
	objects []remote.Object
	puts    int64
	calls   atomic.Int64
}

func (s *recentKeys) Put(_ context.Context, key string, body remote.Body) error {
	s.calls.Add(1)
	s.puts++
	s.objects = append(s.objects[max(len(s.objects)-1, 0):], remote.Object{Key: key, Size: body.Size})
	return nil
}

func (s *recentKeys) List(_ context.Context, _, after string, limit int) (page []remote.Object, _ error) {
	s.calls.Add(1)
	for _, object := range s.objects {
		if object.Key > after && len(page) < limit {
			page = append(page, object)
		}
	}
	return page, nil
}

func (s *recentKeys) Get(context.Context, string, int64, int64) (io.ReadCloser, error) {
	s.calls.Add(1)
	return nil, errors.ErrUnsupported
}

func (s *recentKeys) Delete(context.Context, string) error {
	s.calls.Add(1)
	return errors.ErrUnsupported
}
