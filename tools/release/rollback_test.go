package main

import (
	"os"
	"testing"
)

const lastRelease = "grep -v '^#' releases.txt | tail -1 | cut -d' ' -f1"

func nightly(t *testing.T, why string) {
	t.Helper()
	if tier := os.Getenv("TIER"); tier != "nightly" && tier != "soak" {
		t.Skip(why + ": set TIER=nightly")
	}
}

// appender adds a record to a log, and prints how many it has.
const appender = `package main

import (
	"context"
	"fmt"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	ctx, count := context.Background(), 0
	log := must(storage.OpenLog(ctx, must(vfs.OS(".")), "orders"))
	must(log.Append(ctx, storage.Record{Value: []byte("apple")}))
	for record, err := range log.Read(0) {
		count += len(must(record, err).Value) / len("apple")
	}
	fmt.Println(must(count, log.Close(ctx)))
}
`

// A program's own log has fields that a broker's partitions lack, so the upgrade tests miss them.
func TestLogSurvivesARollbackOfTheLibrary(t *testing.T) {
	nightly(t, "builds the library twice")
	clone := cloneHead(t)
	s := shell{dir: t.TempDir(), env: user(t, clone)}
	s.write(t, "main.go", appender)
	s.run(t, "go mod init example.com/use")
	release := clone.run(t, lastRelease)
	s.run(t, "go get "+pathPrefix+"kaas-storage@"+release+" && go build -mod=mod -o old .")
	s.run(t, "go get "+pathPrefix+"kaas-storage@main && go build -mod=mod -o new .")
	if got := s.run(t, "./new && grep -rq logId orders && ./old && ./new"); got != "1\n2\n3" {
		t.Errorf("the programs have counted %q", got)
	}
}
