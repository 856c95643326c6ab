package storage_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func ExampleOpenLog() {
	ctx := context.Background()
	log, err := storage.OpenLog(ctx, vfs.NewMem(64<<20), "orders")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer log.Close(context.WithoutCancel(ctx))
	first, err := log.Append(ctx, storage.Record{Key: []byte("42"), Value: []byte("two apples")}, storage.Record{Value: []byte("a pear")})
	if err != nil {
		fmt.Println(err)
		return
	}
	for record, err := range log.Read(first) {
		if err != nil {
			fmt.Println(err)
			return
		}
		fmt.Printf("%d %s: %s\n", record.Offset, record.Key, record.Value)
	}
	// Output:
	// 0 42: two apples
	// 1 : a pear
}

// A reader does not disturb the writer, and reads a snapshot to its end.
func ExampleOpenReader() {
	ctx, disk := context.Background(), vfs.NewMem(64<<20)
	log, err := storage.OpenLog(ctx, disk, "orders")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer log.Close(context.WithoutCancel(ctx))
	if _, err = log.Append(ctx, storage.Record{Value: []byte("two apples")}); err == nil {
		err = log.Snapshot(ctx, "monday")
	}
	if err != nil {
		fmt.Println(err)
		return
	}

	reader, err := storage.OpenReader(disk, "monday")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer reader.Close()
	for record, err := range reader.Read(ctx, 0) {
		if err != nil {
			fmt.Println(err)
			return
		}
		fmt.Printf("%d: %s\n", record.Offset, record.Value)
	}
	// Output: 0: two apples
}

func ExampleWithRetention() {
	ctx := context.Background()
	// The log keeps a day of records, and about 10 MiB at most.
	log, err := storage.OpenLog(ctx, vfs.NewMem(64<<20), "orders", storage.WithRetention(24*time.Hour, 10<<20))
	if err != nil {
		fmt.Println(err)
		return
	}
	defer log.Close(context.WithoutCancel(ctx))
	fmt.Println(log.Partition().Config().RetentionAge)
	// Output: 24h0m0s
}

func ExampleLog_Follow() {
	ctx := context.Background()
	log, err := storage.OpenLog(ctx, vfs.NewMem(64<<20), "orders")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer log.Close(context.WithoutCancel(ctx))
	go func() {
		for _, value := range []string{"one", "two", "three"} {
			if _, err := log.Append(ctx, storage.Record{Value: []byte(value)}); err != nil {
				return
			}
		}
	}()
	for record, err := range log.Follow(ctx, 0) {
		if err != nil {
			fmt.Println(err)
			return
		}
		fmt.Println(record.Offset, string(record.Value))
		if record.Offset == 2 {
			break
		}
	}
	// Output:
	// 0 one
	// 1 two
	// 2 three
}

// A partition as a broker uses it: batches as they came from a client, several in flight, and one
// wait.
func ExampleEngine() {
	ctx := context.Background()
	disk := vfs.NewMem(64 << 20)
	engine, err := storage.NewEngine(storage.Options{})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer engine.Close()
	if err := disk.MkdirAll("orders/0"); err != nil {
		fmt.Println(err)
		return
	}
	dir, err := disk.OpenDir("orders/0")
	if err == nil {
		err = storage.InitPartition(dir, 0)
	}
	if err != nil {
		fmt.Println(err)
		return
	}
	partition, err := engine.Take(ctx, dir, storage.TakeOptions{Label: "orders-0", Config: storage.DefaultConfig()})
	if err != nil {
		fmt.Println(err)
		return
	}
	var last storage.Ticket
	for i := range 3 {
		builder := batch.NewBuilder()
		builder.Add(int64(i), nil, []byte("value"))
		b, err := builder.Build()
		if err == nil {
			last, err = partition.Append(b, storage.AppendOptions{})
		}
		if err != nil {
			fmt.Println(err)
			return
		}
	}
	fmt.Println("durable:", last.WaitDurable(ctx) == nil, "watermark:", partition.Offsets().HighWatermark)
	// Output:
	// durable: true watermark: 3
}

// Several logs on one engine, whose small appends share the syncs of a journal.
func ExampleEngine_OpenLog() {
	run := func(ctx context.Context, disk vfs.FS) (err error) {
		volume, err := storage.OpenVolume(disk, storage.VolumeOptions{})
		if err != nil {
			return err
		}
		engine, err := storage.NewEngine(storage.Options{})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, engine.Close()) }()

		config := storage.DefaultLogConfig()
		config.SegmentBytes = 64 << 20
		for _, name := range []string{"orders", "payments"} {
			log, err := engine.OpenLog(ctx, volume, name, storage.WithConfig(config), storage.WithJournal())
			if err != nil {
				return err
			}
			defer log.Close(context.WithoutCancel(ctx))
			offset, err := log.Append(ctx, storage.Record{Value: []byte("first")})
			if err != nil {
				return err
			}
			fmt.Println(name, offset)
		}
		return nil
	}
	if err := run(context.Background(), vfs.NewMem(64<<20)); err != nil {
		fmt.Println(err)
	}
	// Output:
	// orders 0
	// payments 0
}
