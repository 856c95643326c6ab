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

func TestReadmeHasTheCodeThatRuns(t *testing.T) {
	readme, err := os.ReadFile("README.md")
	must(t, err)
	for file, function := range map[string]string{"readme_test.go": "func sell(", "logsnapshot_test.go": "func backUp("} {
		source, err := os.ReadFile(file)
		must(t, err)
		_, code, _ := strings.Cut(string(readme), function)
		code, _, found := strings.Cut(code, "```")
		if !found || !strings.Contains(string(source), code) {
			t.Errorf("%s does not have this code of README.md:\n%s", file, code)
		}
	}
}
