// Command kv is a key-value store in a compacted log. Any number of its commands can run at once.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var errUsage = errors.New("usage: kv DIR set KEY VALUE | kv DIR get KEY | kv DIR delete KEY")

func main() {
	if err := start(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "kv:", err)
		os.Exit(1)
	}
}

func start(args []string) error {
	if len(args) < 2 {
		return errUsage
	}
	disk, err := vfs.OS(args[0])
	if err != nil {
		return err
	}
	defer disk.Close()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return run(ctx, disk, args[1:], os.Stdout)
}

func run(ctx context.Context, disk vfs.FS, args []string, out io.Writer) (err error) {
	if len(args) != map[string]int{"set": 3, "get": 2, "delete": 2}[args[0]] {
		return errUsage
	}
	log, err := storage.OpenLog(ctx, disk, "kv", storage.WithLock(), storage.WithCompaction())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close(context.WithoutCancel(ctx))) }()
	switch key := args[1]; args[0] {
	case "set":
		_, err = log.Append(ctx, storage.Record{Key: []byte(key), Value: []byte(args[2])})
	case "delete":
		_, err = log.Append(ctx, storage.Record{Key: []byte(key)}) // a tombstone
	default:
		err = get(ctx, log, key, out)
	}
	return err
}

// get scans the log. A server would scan it once, keep the offset of each key, and call Log.Get.
func get(ctx context.Context, log *storage.Log, key string, out io.Writer) error {
	var value []byte
	first, _ := log.Bounds()
	for record, err := range log.ReadContext(ctx, first) {
		if err != nil {
			return err
		}
		if string(record.Key) == key {
			value = record.Value
		}
	}
	if value == nil {
		return fmt.Errorf("%q is not set", key)
	}
	_, err := fmt.Fprintf(out, "%s\n", value)
	return err
}
