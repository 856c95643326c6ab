package main

import (
	"context"
	"errors"
	"iter"
	"math/rand/v2"
	"slices"
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// A log has logRecordsPerItem records for each item of the inventory, in appends of logAppend.
	logRecordsPerItem = 20
	logAppend         = 100
	// itemsPerLog is for the rows with many runs of a program, or many logs.
	itemsPerLog = 5
	logPath     = "orders"
)

// logCalls are the rows of kaas-storage.
func logCalls() []libraryRow {
	return slices.Concat(openLogCalls(), closedLogCalls(), []libraryRow{
		{"storage.OpenLog, Append, Close after earlier runs", oneItem, afterEarlierRuns()},
		{"storage.OpenLog, Append, Close after earlier runs, WithCompaction", oneItem, afterEarlierRuns(storage.WithCompaction())},
		{"storage.OpenLog, Append, Close after earlier runs, WithRetention", oneItem, afterEarlierRuns(storage.WithRetention(time.Hour, 1<<30))},
		{"storage.Engine.OpenLog, Append, Close beside other logs", oneItem, besideOtherLogs},
		{"storage.Partition.Tier, Log.Read", allItems, tierAndRead},
	})
}

// filledLog is a log of the input's size, with all that a row needs to work on it.
type filledLog struct {
	*storage.Log

	disk    vfs.FS
	records int
	random  *rand.Rand
}

func logRecord() storage.Record { return storage.Record{Key: []byte("k"), Value: make([]byte, 200)} }

func (in *libraryInput) openDisk() (vfs.FS, error) {
	disk, err := vfs.OS(in.dir)
	if err == nil {
		in.later(disk.Close)
	}
	return disk, err
}

func fillLog(ctx context.Context, disk vfs.FS, items int, options ...storage.LogOption) (*filledLog, error) {
	log, err := storage.OpenLog(ctx, disk, logPath, options...)
	if err != nil {
		return nil, err
	}
	l := &filledLog{Log: log, disk: disk, random: rand.New(rand.NewPCG(1, 1))}
	for ; l.records < logRecordsPerItem*items; l.records += logAppend {
		records := slices.Repeat([]storage.Record{logRecord()}, logAppend)
		for i := range records {
			records[i].Timestamp = time.UnixMilli(int64(l.records + i + 1))
		}
		if _, err := log.Append(ctx, records...); err != nil {
			return nil, errors.Join(err, log.Close(ctx))
		}
	}
	return l, nil
}

func (l *filledLog) anyOffset() int64 { return l.random.Int64N(int64(l.records)) }

// readAll reads the records with which the log was filled.
func (l *filledLog) readAll(records iter.Seq2[storage.Record, error]) error {
	count := 0
	for _, err := range records {
		if err != nil {
			return err
		}
		count++
		if count == l.records {
			break
		}
	}
	return expectCount(count, l.records, nil)
}

// logRow closes the log after filling it, unless it is to stay open.
func logRow(name string, s scope, open bool, call func(context.Context, *filledLog) error) libraryRow {
	return libraryRow{"storage." + name, s, func(ctx context.Context, in *libraryInput) (func() error, error) {
		disk, err := in.openDisk()
		if err != nil {
			return nil, err
		}
		l, err := fillLog(ctx, disk, len(in.names))
		if err != nil {
			return nil, err
		}
		if open {
			in.later(func() error { return l.Close(ctx) })
		} else {
			err = l.Close(ctx)
		}
		return func() error { return call(ctx, l) }, err
	}}
}

func openLogCalls() []libraryRow {
	row := func(name string, s scope, call func(context.Context, *filledLog) error) libraryRow {
		return logRow("Log."+name, s, true, call)
	}
	return []libraryRow{
		row("Append, Wait, Sync", oneItem, func(ctx context.Context, l *filledLog) error {
			offset, err := l.Append(ctx, logRecord())
			if err != nil {
				return err
			}
			return errors.Join(l.Wait(ctx, offset), l.Sync(ctx))
		}),
		row("Bounds, Size, AppendAt", oneItem, func(ctx context.Context, l *filledLog) error {
			_, end := l.Bounds()
			l.Size()
			return l.AppendAt(ctx, end, logRecord())
		}),
		row("OffsetAt", oneItem, func(ctx context.Context, l *filledLog) error {
			want := l.anyOffset()
			offset, err := l.OffsetAt(ctx, time.UnixMilli(want+1))
			return expectCount(int(offset), int(want), err)
		}),
		row("Get", oneItem, func(ctx context.Context, l *filledLog) error {
			_, err := l.Get(ctx, l.anyOffset())
			return err
		}),
		row("Read", allItems, func(_ context.Context, l *filledLog) error { return l.readAll(l.Read(0)) }),
		row("Follow", allItems, func(ctx context.Context, l *filledLog) error { return l.readAll(l.Follow(ctx, 0)) }),
		row("Append, Trim", oneItem, func(ctx context.Context, l *filledLog) error {
			start, _ := l.Bounds()
			_, err := l.Append(ctx, logRecord())
			return errors.Join(err, l.Trim(ctx, start+1))
		}),
		row("Snapshot, RemoveLog", oneItem, func(ctx context.Context, l *filledLog) error {
			return errors.Join(l.Snapshot(ctx, "monday"), storage.RemoveLog(ctx, l.disk, "monday"))
		}),
	}
}

func closedLogCalls() []libraryRow {
	reopen := func(options ...storage.LogOption) func(context.Context, *filledLog) error {
		return func(ctx context.Context, l *filledLog) error { return runProgram(ctx, l.disk, options...) }
	}
	return []libraryRow{
		logRow("OpenLog, Append, Close", oneItem, false, reopen()),
		logRow("OpenLog, Append, Close, WithLock", oneItem, false, reopen(storage.WithLock())),
		logRow("OpenLog, Append, Close, WithRepair", allItems, false, reopen(storage.WithRepair())),
		logRow("OpenReader, Bounds, Read", allItems, false, func(ctx context.Context, l *filledLog) error {
			reader, err := storage.OpenReader(l.disk, logPath)
			if err != nil {
				return err
			}
			bounds, err := reader.Bounds()
			return errors.Join(err, l.readAll(reader.Read(ctx, bounds.Start)), reader.Close())
		}),
	}
}

// runProgram is one run of a program that appends a record.
func runProgram(ctx context.Context, disk vfs.FS, options ...storage.LogOption) error {
	log, err := storage.OpenLog(ctx, disk, logPath, options...)
	if err != nil {
		return err
	}
	return appendAndClose(ctx, log)
}

func appendAndClose(ctx context.Context, log *storage.Log) error {
	_, err := log.Append(ctx, logRecord())
	return errors.Join(err, log.Close(ctx))
}

func afterEarlierRuns(options ...storage.LogOption) func(context.Context, *libraryInput) (func() error, error) {
	return func(ctx context.Context, in *libraryInput) (func() error, error) {
		disk, err := in.openDisk()
		run := func() error { return runProgram(ctx, disk, options...) }
		for i := 0; i < len(in.names)/itemsPerLog && err == nil; i++ {
			err = run()
		}
		return run, err
	}
}

func besideOtherLogs(ctx context.Context, in *libraryInput) (func() error, error) {
	disk, err := in.openDisk()
	if err != nil {
		return nil, err
	}
	volume, err := storage.OpenVolume(disk, storage.VolumeOptions{})
	if err != nil {
		return nil, err
	}
	engine, err := storage.NewEngine(storage.Options{})
	if err != nil {
		return nil, err
	}
	in.later(engine.Close)
	for _, name := range in.names[:len(in.names)/itemsPerLog] {
		other, err := engine.OpenLog(ctx, volume, name, storage.WithJournal())
		if err != nil {
			return nil, err
		}
		in.later(func() error { return other.Close(ctx) })
	}
	return func() error {
		log, err := engine.OpenLog(ctx, volume, logPath, storage.WithJournal())
		if err != nil {
			return err
		}
		return appendAndClose(ctx, log)
	}, nil
}

// tierAndRead is the example of kaas-s3, with the store in memory that it uses without a bucket.
func tierAndRead(ctx context.Context, in *libraryInput) (func() error, error) {
	config := storage.DefaultLogConfig()
	config.SegmentBytes = 100 << 10
	config.Remote = storage.RemoteConfig{Enabled: true, LocalRetentionAge: -1, LocalRetentionBytes: 1}
	return func() error {
		options := storage.Options{Remote: storage.RemoteOptions{Store: remote.NewFS(vfs.NewMem(0))}}
		l, err := fillLog(ctx, vfs.NewMem(0), len(in.names), storage.WithConfig(config), storage.WithOptions(options), storage.WithRemotePrefix("orders/"))
		if err != nil {
			return err
		}
		return errors.Join(l.Partition().Tier(ctx), l.readAll(l.Read(0)), l.Close(ctx))
	}, nil
}
