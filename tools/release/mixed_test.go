package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
)

const lastRelease = "grep -v '^#' releases.txt | tail -1 | cut -d' ' -f1"

func nightly(t *testing.T, why string) {
	t.Helper()
	if tier := os.Getenv("TIER"); tier != "nightly" && tier != "soak" {
		t.Skip(why + ": set TIER=nightly")
	}
}

// A user's `go get` raises one library and what that requires, and leaves the other modules at an
// earlier release.
func TestLastReleaseWithEachNewLibrary(t *testing.T) {
	nightly(t, "builds a broker for each library")
	clone := cloneHead(t)
	env := user(t, clone)
	release := clone.run(t, lastRelease)
	released := shell{dir: t.TempDir(), env: env}
	released.run(t, "go mod init example.com/use && go get "+pathPrefix+product+"@"+release)
	for library := range strings.FieldsSeq(clone.run(t, "scripts/modules.sh libraries")) {
		t.Run(library, func(t *testing.T) {
			s := shell{dir: t.TempDir(), env: env}
			for _, name := range []string{"go.mod", "go.sum"} {
				s.write(t, name, released.read(t, name))
			}
			s.run(t, "go get "+pathPrefix+library+"@main")
			before, after := ownModules(t, released), ownModules(t, s)
			if after[library] == before[library] || after[product] != before[product] {
				t.Fatalf("go get changed %v to %v", before, after)
			}
			var raised []string
			for dir, version := range after {
				if version != before[dir] {
					raised = append(raised, dir)
				}
			}
			slices.Sort(raised)
			t.Logf("raised: %s", raised)
			s.run(t, "go build -mod=mod -ldflags='-s -w' -o kaas "+pathPrefix+product)
			servesRecords(t, s.dir)
		})
	}
}

// ownModules returns the versions that a module's go.mod selects of this repository, by folder.
func ownModules(t *testing.T, s shell) map[string]string {
	file, err := modfile.Parse("go.mod", []byte(s.read(t, "go.mod")), nil)
	must(t, err)
	versions := map[string]string{}
	for _, required := range file.Require {
		if dir, own := strings.CutPrefix(required.Mod.Path, pathPrefix); own {
			versions[dir] = required.Mod.Version
		}
	}
	return versions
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
