package storage_test

import (
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func ExampleWithRemotePrefix() {
	ctx := context.Background()
	store := remote.NewFS(vfs.NewMem(64 << 20)) // or remote.NewDirectory, or a bucket of the module kaas-s3
	config := storage.DefaultLogConfig()
	config.SegmentBytes, config.Remote.Enabled, config.Remote.LocalRetentionBytes = 100, true, 0
	log, err := storage.OpenLog(ctx, vfs.NewMem(64<<20), "orders", storage.WithConfig(config),
		storage.WithOptions(storage.Options{Remote: storage.RemoteOptions{Store: store}}), storage.WithRemotePrefix("orders/"))
	if err != nil {
		fmt.Println(err)
		return
	}
	defer log.Close(context.WithoutCancel(ctx))
	for _, value := range []string{"two apples", "a pear"} {
		if _, err := log.Append(ctx, storage.Record{Value: []byte(value)}); err != nil {
			fmt.Println(err)
		}
	}
	err = log.Partition().Tier(ctx) // the engine also does this in the background
	fmt.Println("local from", log.Partition().Tiers().LocalStart, err)
	for record, err := range log.Read(0) {
		fmt.Println(record.Offset, string(record.Value), err)
	}
	// Output:
	// local from 1 <nil>
	// 0 two apples <nil>
	// 1 a pear <nil>
}
