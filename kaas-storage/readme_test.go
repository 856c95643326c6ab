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
	log, err := storage.OpenLog(ctx, disk, "orders") // made if it never was, else taken over
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close(ctx)) }()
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
	must(t, err)
	_, err = log.Append(t.Context(), storage.Record{Value: []byte("two apples")})
	must(t, errors.Join(err, log.Close(t.Context()), list(t.Context(), disk)))
}

func TestReadmeHasTheCodeThatRuns(t *testing.T) {
	readme, err := os.ReadFile("README.md")
	must(t, err)
	for function, file := range map[string]string{"func sell(": "readme_test.go", "func list(": "readme_test.go", "func backUp(": "logsnapshot_test.go"} {
		source, err := os.ReadFile(file)
		must(t, err)
		_, code, _ := strings.Cut(string(readme), function)
		code, _, found := strings.Cut(code, "```")
		if !found || !strings.Contains(string(source), code) {
			t.Errorf("%s does not have this code of README.md:\n%s", file, code)
		}
	}
}
