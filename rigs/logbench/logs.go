package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"github.com/hashicorp/raft"
	raftwal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
	tidwall "github.com/tidwall/wal"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// appendLog is a library with its defaults. Offsets begin at 0.
type appendLog interface {
	// add appends a value count times, and syncs once. It is safe for concurrent use.
	add(ctx context.Context, value []byte, count int) error
	get(ctx context.Context, offset int64) ([]byte, error)
	// scan reads all records in the fastest way, and returns the bytes of their values.
	scan(ctx context.Context) (int, error)
	// trim removes the records below an offset.
	trim(ctx context.Context, offset int64) error
	close(ctx context.Context) error
}

type opener func(ctx context.Context, dir string) (appendLog, error)

type kaasLog struct {
	disk vfs.FS
	log  *storage.Log
}

func openKaas(ctx context.Context, dir string) (appendLog, error) {
	disk, err := vfs.OS(dir)
	if err != nil {
		return nil, err
	}
	log, err := storage.OpenLog(ctx, disk, "log")
	return kaasLog{disk, log}, err
}

func (l kaasLog) add(ctx context.Context, value []byte, count int) error {
	records := make([]storage.Record, count)
	for i := range records {
		records[i].Value = value
	}
	_, err := l.log.Append(ctx, records...)
	return err
}

func (l kaasLog) get(ctx context.Context, offset int64) ([]byte, error) {
	record, err := l.log.Get(ctx, offset)
	return record.Value, err
}

func (l kaasLog) scan(ctx context.Context) (bytes int, _ error) {
	for record, err := range l.log.ReadContext(ctx, 0) {
		if err != nil {
			return 0, err
		}
		bytes += len(record.Value)
	}
	return bytes, nil
}

func (l kaasLog) trim(ctx context.Context, offset int64) error { return l.log.Trim(ctx, offset) }

func (l kaasLog) close(ctx context.Context) error {
	return errors.Join(l.log.Close(ctx), l.disk.Close())
}

// The other libraries take consecutive indexes from their caller, which therefore needs a mutex.
type raftLog struct {
	log  *raftwal.WAL
	meta *metadb.BoltMetaDB // WAL.Close leaves it locked
	mu   sync.Mutex
	last uint64
}

func openRaft(_ context.Context, dir string) (appendLog, error) {
	meta := new(metadb.BoltMetaDB)
	log, err := raftwal.Open(dir, raftwal.WithMetaStore(meta))
	if err != nil {
		return nil, err
	}
	last, err := log.LastIndex()
	return &raftLog{log: log, meta: meta, last: last}, err
}

func (l *raftLog) add(_ context.Context, value []byte, count int) error {
	entries, pointers := make([]raft.Log, count), make([]*raft.Log, count)
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range entries {
		l.last++
		entries[i], pointers[i] = raft.Log{Index: l.last, Data: value}, &entries[i]
	}
	return l.log.StoreLogs(pointers)
}

func (l *raftLog) get(_ context.Context, offset int64) ([]byte, error) {
	var entry raft.Log
	err := l.log.GetLog(uint64(offset)+1, &entry)
	return entry.Data, err
}

func (l *raftLog) scan(ctx context.Context) (int, error) { return getEach(ctx, l, l.last) }

func (l *raftLog) trim(_ context.Context, offset int64) error {
	return l.log.DeleteRange(1, uint64(offset))
}

func (l *raftLog) close(context.Context) error { return errors.Join(l.log.Close(), l.meta.Close()) }

type tidwallLog struct {
	log   *tidwall.Log
	mu    sync.Mutex
	last  uint64
	batch tidwall.Batch
}

func openTidwall(_ context.Context, dir string) (appendLog, error) {
	log, err := tidwall.Open(dir, nil)
	if err != nil {
		return nil, err
	}
	last, err := log.LastIndex()
	return &tidwallLog{log: log, last: last}, err
}

func (l *tidwallLog) add(_ context.Context, value []byte, count int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for range count {
		l.last++
		l.batch.Write(l.last, value)
	}
	return l.log.WriteBatch(&l.batch)
}

func (l *tidwallLog) get(_ context.Context, offset int64) ([]byte, error) {
	return l.log.Read(uint64(offset) + 1)
}

func (l *tidwallLog) trim(_ context.Context, offset int64) error {
	return l.log.TruncateFront(uint64(offset) + 1)
}

func (l *tidwallLog) scan(ctx context.Context) (int, error) { return getEach(ctx, l, l.last) }
func (l *tidwallLog) close(context.Context) error           { return l.log.Close() }

func getEach(ctx context.Context, log appendLog, count uint64) (bytes int, _ error) {
	for offset := range int64(count) {
		value, err := log.get(ctx, offset)
		if err != nil {
			return 0, err
		}
		bytes += len(value)
	}
	return bytes, nil
}

// measureSync returns the cost of a write and an fdatasync of a plain file.
func measureSync(parent string, m meter) (cost, error) {
	file, err := os.Create(filepath.Join(parent, "plain"))
	if err != nil {
		return cost{}, err
	}
	defer file.Close()
	value := make([]byte, recordSize)
	return m.measure(1, func() error {
		_, err := file.Write(value)
		return errors.Join(err, syscall.Fdatasync(int(file.Fd())))
	})
}
