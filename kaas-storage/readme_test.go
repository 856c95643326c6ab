package storage_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// sell is the code of README.md.
func sell(ctx context.Context, disk vfs.FS) (err error) {
	log, err := storage.OpenLog(ctx, disk, "orders") // creates the log, or fences its previous writer
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close(context.WithoutCancel(ctx))) }()
	offset, err := log.Append(ctx, storage.Record{Value: []byte("two apples")})
	if err != nil {
		return err // the record may have been written all the same
	}
	for record, err := range log.Read(offset) { // Read ends at the end, Follow waits for more
		if err != nil {
			return err
		}
		fmt.Printf("%d: %s\n", record.Offset, record.Value)
	}
	return log.Trim(ctx, offset+1) // records stay until they are trimmed
}

func ExampleLog_Trim() {
	disk := vfs.NewMem(64 << 20)
	for range 2 {
		if err := sell(context.Background(), disk); err != nil {
			fmt.Println(err)
		}
	}
	// Output:
	// 0: two apples
	// 1: two apples
}

// sellOnce is the code of README.md.
func sellOnce(ctx context.Context, log *storage.Log, seat string) error {
	next, _ := log.Bounds()
	for {
		for event, err := range log.ReadContext(ctx, next) {
			if err != nil {
				return err
			}
			if string(event.Key) == seat {
				return fmt.Errorf("seat %s is sold", seat)
			}
			next = event.Offset + 1
		}
		err := log.AppendAt(ctx, next, storage.Record{Key: []byte(seat), Value: []byte("sold")})
		if !errors.Is(err, storage.ErrConflict) { // otherwise read what came first
			return err
		}
	}
}

func ExampleLog_AppendAt() {
	ctx := context.Background()
	log, err := storage.OpenLog(ctx, vfs.NewMem(64<<20), "tickets")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer log.Close(context.WithoutCancel(ctx))
	results := make(chan error)
	for range 2 {
		go func() { results <- sellOnce(ctx, log, "12A") }()
	}
	fmt.Println(<-results)
	fmt.Println(<-results)
	// Unordered output:
	// <nil>
	// seat 12A is sold
}

// forward is the code of README.md.
func forward(ctx context.Context, log *storage.Log, send func([]storage.Record) error) error {
	const maxBatch = 1000
	for {
		start, _ := log.Bounds()
		if err := log.Wait(ctx, start); err != nil {
			return err
		}
		_, end := log.Bounds()
		end = min(end, start+maxBatch)
		var batch []storage.Record
		for record, err := range log.ReadContext(ctx, start) {
			if err != nil {
				return err
			}
			if record.Offset >= end {
				break
			}
			batch = append(batch, record)
		}
		if err := send(batch); err != nil {
			return err
		}
		if err := log.Trim(ctx, end); err != nil { // after a crash before this, the batch is sent again
			return err
		}
	}
}

func ExampleLog_Wait() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	log, err := storage.OpenLog(ctx, vfs.NewMem(64<<20), "samples")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer log.Close(context.WithoutCancel(ctx))
	sent := make(chan int)
	ended := make(chan error)
	go func() {
		ended <- forward(ctx, log, func(batch []storage.Record) error {
			sent <- len(batch)
			return nil
		})
	}()
	if _, err := log.Append(ctx, make([]storage.Record, 1200)...); err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(<-sent, <-sent)
	cancel()
	fmt.Println(errors.Is(<-ended, context.Canceled))
	// Output:
	// 1000 200
	// true
}

// replaceWith is the code of README.md.
func replaceWith(ctx context.Context, log *storage.Log, state []byte, pending ...storage.Record) error {
	snapshot := storage.Record{Key: []byte("snapshot"), Value: state}
	first, err := log.Append(ctx, append([]storage.Record{snapshot}, pending...)...)
	if err != nil {
		return err
	}
	return log.Trim(ctx, first) // after a crash before this, the replay also meets the older records
}

func TestReadmeReplacesRecordsWithTheirState(t *testing.T) {
	ctx := t.Context()
	log, err := storage.OpenLog(ctx, vfs.NewMem(64<<20), "raft")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close(ctx)
	_, err = log.Append(ctx, storage.Record{Value: []byte("a")}, storage.Record{Value: []byte("b")})
	if err := errors.Join(err, replaceWith(ctx, log, []byte("after a"), storage.Record{Value: []byte("b")})); err != nil {
		t.Fatal(err)
	}
	if start, end := log.Bounds(); start != 2 || end != 4 {
		t.Errorf("the log has the offsets from %d to %d", start, end)
	}
}

// list is the code of README.md.
func list(ctx context.Context, disk vfs.FS) error {
	reader, err := storage.OpenReader(disk, "orders")
	if err != nil {
		return err
	}
	defer reader.Close()
	bounds, err := reader.Bounds()
	if err != nil {
		return err
	}
	for record, err := range reader.Read(ctx, bounds.Start) {
		if err != nil {
			return err
		}
		fmt.Printf("%d: %s\n", record.Offset, record.Value)
	}
	return nil
}

func TestReadmeListsAClosedLog(t *testing.T) {
	disk := vfs.NewMem(64 << 20)
	if err := list(t.Context(), disk); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without a log: %v", err)
	}
	log, err := storage.OpenLog(t.Context(), disk, "orders")
	if err != nil {
		t.Fatal(err)
	}
	_, err = log.Append(t.Context(), storage.Record{Value: []byte("two apples")})
	if err := errors.Join(err, log.Close(t.Context()), list(t.Context(), disk)); err != nil {
		t.Fatal(err)
	}
}

func ExampleLog_Snapshot() {
	ctx, disk := context.Background(), vfs.NewMem(64<<20)
	log, err := storage.OpenLog(ctx, disk, "orders")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer log.Close(context.WithoutCancel(ctx))
	if _, err := log.Append(ctx, storage.Record{Value: []byte("two apples")}); err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(backUp(ctx, disk, log))
	// Output:
	// the snapshot has the offsets from 0 to 1
	// <nil>
}

// backUp is in README.md.
func backUp(ctx context.Context, disk vfs.FS, log *storage.Log) error {
	if err := log.Snapshot(ctx, "snapshots/monday"); err != nil {
		return err
	}
	monday, err := storage.OpenLog(ctx, disk, "snapshots/monday") // or copy the directory elsewhere
	if err != nil {
		return err
	}
	start, end := monday.Bounds()
	fmt.Printf("the snapshot has the offsets from %d to %d\n", start, end)
	return monday.Close(context.WithoutCancel(ctx))
}

func TestReadmeHasTheCodeThatRuns(t *testing.T) {
	readme, readmeErr := os.ReadFile("README.md")
	source, err := os.ReadFile("readme_test.go")
	if err := errors.Join(readmeErr, err); err != nil {
		t.Fatal(err)
	}
	for _, function := range []string{"func sell(", "func sellOnce(", "func forward(", "func replaceWith(", "func list(", "func backUp("} {
		_, code, _ := strings.Cut(string(readme), function)
		code, _, found := strings.Cut(code, "```")
		if !found || !strings.Contains(string(source), code) {
			t.Errorf("readme_test.go does not have this code of README.md:\n%s", code)
		}
	}
}
