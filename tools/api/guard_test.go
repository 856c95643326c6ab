package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/tools/inventory"
)

// released is a small repository with a library, a chart and a CRD. It has no broker.
var released = map[string]string{
	"api/exceptions.txt": "",
	"kaas-lib/go.mod":    "module example.com/lib\n\ngo 1.26\n",
	"kaas-lib/lib.go": `package lib

type mux interface{ Handle(string, any) }

const PeerPingProcedure = "/peer.Service/Ping"

var variable = "KAAS_ONE"

func Serve(m mux) { m.Handle("GET /healthz", nil) }
`,
	"deploy/helm/kaas/values.schema.json": `{"additionalProperties": false, "properties": {
  "image": {"properties": {"tag": {"type": "string"}, "pull": {"enum": ["Always", "Never"]}}},
  "sidecars": {"items": {"$ref": "#/properties/image"}}
}}`,
	"deploy/crds/topics.yaml": `spec:
  group: kaas.rs
  names: {kind: Topic}
  versions:
  - name: v1
    served: true
    schema: {openAPIV3Schema: {properties: {spec: {properties: {partitions: {type: integer}}}}}}
`,
}

// repository is a git repository whose only commit is released.
type repository struct {
	t *testing.T
	guard
	release release
}

func newRepository(t *testing.T) repository {
	t.Helper()
	r := repository{t: t, guard: guard{root: t.TempDir(), out: t.Output()}}
	for file, text := range released {
		r.write(file, text)
	}
	r.git("init")
	r.commit()
	r.release = release(strings.TrimSpace(r.git("rev-parse", "HEAD")))
	r.write("releases.txt", "# comment\n"+string(r.release)+" the first\n")
	return r
}

func (r repository) git(args ...string) string {
	r.t.Helper()
	out, err := inventory.Run(r.t.Context(), r.root, "git", args...)
	if err != nil {
		r.t.Fatal(err)
	}
	return out
}

func (r repository) commit() {
	r.git("add", ".")
	r.git("-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false", "commit", "-m", "test")
}

func (r repository) write(file, text string) {
	r.t.Helper()
	path := filepath.Join(r.root, file)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		r.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		r.t.Fatal(err)
	}
}

// change writes a released file with one replacement.
func (r repository) change(file, from, to string) {
	r.write(file, strings.Replace(released[file], from, to, 1))
}

// expect runs a command, which must report exactly one problem for each of want, in order.
func (r repository) expect(command string, want ...string) {
	r.t.Helper()
	problems, err := r.run(r.t.Context(), command)
	if err != nil {
		r.t.Fatal(err)
	}
	if !slices.EqualFunc(problems, want, strings.Contains) {
		r.t.Errorf("%s reports %q, want %q", command, problems, want)
	}
}

func TestRemovedNameFailsAlsoAfterAnUpdate(t *testing.T) {
	const lib, chart, crd = "kaas-lib/lib.go", "deploy/helm/kaas/values.schema.json", "deploy/crds/topics.yaml"
	for name, test := range map[string]struct {
		file, from, to string
		want           []string
	}{
		"variable":       {lib, `"KAAS_ONE"`, `""`, []string{"removed: variable kaas KAAS_ONE"}},
		"route":          {lib, `m.Handle("GET /healthz", nil)`, "", []string{"removed: route kaas GET /healthz"}},
		"peer route":     {lib, "const ", "// ", []string{"removed: route kaas POST /peer.Service/Ping"}},
		"refused value":  {chart, `{"type": "string"}`, "true", []string{"removed: chart .image.tag", "removed: chart .sidecars[].tag"}},
		"narrowed enum":  {chart, `, "Never"`, "", []string{"removed: chart .image.pull=Never", "removed: chart .sidecars[].pull=Never"}},
		"enum made free": {chart, `"enum": ["Always", "Never"]`, `"type": "string"`, nil},
		"CRD field":      {crd, "partitions: {type: integer}", "", []string{"removed: crd kaas.rs/v1 Topic .spec.partitions"}},
		"CRD version":    {crd, "served: true", "served: false", []string{"Topic .spec (", "Topic .spec.partitions"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRepository(t)
			r.expect("update")
			r.change(test.file, test.from, test.to)
			r.expect("update", test.want...)
			r.expect("names", test.want...)
		})
	}
}

func TestUpdatePrintsNewNames(t *testing.T) {
	r := newRepository(t)
	const added = `
type Log struct{ Size, used int }
func (*Log) Append() {}
func (*Log) grow() {}
type ring[K, V any] struct{ Len int }
func (ring[K, V]) Push() {}
var other = "KAAS_TWO"
`
	r.change("kaas-lib/lib.go", "func Serve", added+"func Serve")
	for _, file := range []string{"lib_test.go", "internal/a/a.go", "cmd/a/a.go", "sub/a.go"} {
		r.write("kaas-lib/"+file, "package a\n\nconst Limit = 1\n")
	}
	var out strings.Builder
	r.out = &out
	r.expect("update")
	_, got, _ := strings.Cut(out.String(), "\n")
	const want = "  go kaas-lib Log\n  go kaas-lib Log.Append\n  go kaas-lib Log.Size\n  go kaas-lib/sub Limit\n  variable kaas KAAS_TWO\n"
	if got != want {
		t.Errorf("printed\n%swant\n%s", got, want)
	}
}

func TestAddedNameIsRecordedAndThenKept(t *testing.T) {
	r := newRepository(t)
	r.expect("update")
	r.change("kaas-lib/lib.go", `"KAAS_ONE"`, `"KAAS_ONE" + "KAAS_TWO"`)
	r.expect("names", "not recorded")
	r.expect("update")
	r.expect("names")
	r.change("kaas-lib/lib.go", "", "")
	r.expect("update", "removed: variable kaas KAAS_TWO (listed in api/next.txt)")
}

func TestRemovedFlagFails(t *testing.T) {
	const file, program = "kaas-storage/cmd/kaas-log/main.go", `package main

import "os"

func main() {
	if os.Args[1] == "dump" {
		if os.Args[2] == "index" {
			println("Flags:\n      --sparse")
			return
		}
		println("Usage: kaas-log dump index")
		println("Flags:\n  -o, --output FORMAT  see --other\n      --all\n       --example")
		return
	}
	println("Usage: kaas-log dump DIR")
}
`
	r := newRepository(t)
	r.write("kaas-storage/go.mod", "module example.com/storage\n\ngo 1.26\n")
	r.write("go.work", "go 1.26\n\nuse ./kaas-storage\n")
	r.write(file, program)
	r.expect("update")
	r.write(file, strings.Replace(program, `"dump" {`, `"gone" {`, 1))
	r.expect("names", "removed: command kaas-log dump index", "removed: flag kaas-log dump --all", "removed: flag kaas-log dump --output",
		"removed: flag kaas-log dump -o", "removed: flag kaas-log dump index --sparse")
}

func TestIncompatibleGoChangeNeedsAnException(t *testing.T) {
	r := newRepository(t)
	r.apidiff = filepath.Join(t.TempDir(), "apidiff")
	if _, err := inventory.Run(t.Context(), ".", "go", "build", "-o", r.apidiff, "golang.org/x/exp/cmd/apidiff"); err != nil {
		t.Fatal(err)
	}
	r.change("kaas-lib/lib.go", "func Serve", "func Start")
	change := r.release.String() + " kaas-lib: Serve: removed"
	r.expect("go", "incompatible with "+change)

	r.write(exceptionsFile, change+"\n")
	if _, err := r.run(t.Context(), "go"); err == nil || !strings.Contains(err.Error(), "reason") {
		t.Errorf("exception without a reason: %v", err)
	}
	r.write(exceptionsFile, change+"\n  reason: a test\n")
	r.expect("go")

	r.change("kaas-lib/lib.go", "func Serve", "func Added() {}\n\nfunc Serve")
	r.expect("go", "stale entry")

	r.git("rm", "-rf", "kaas-lib")
	r.expect("go", "kaas-lib: module removed", "stale entry")
}

func TestFailedDownloadIsNamed(t *testing.T) {
	r := releaseWith(t, "")
	t.Setenv("GOPROXY", "off")
	t.Setenv("GOFLAGS", "-mod=mod") // the module has no go.sum
	r.change("kaas-lib/go.mod", "go 1.26\n", "go 1.26\n\nrequire example.com/absent v1.0.0\n")
	r.change("kaas-lib/lib.go", "package lib\n", "package lib\n\nimport _ \"example.com/absent\"\n")
	if _, err := r.run(t.Context(), "go"); err == nil || !strings.Contains(err.Error(), "GOPROXY=off") {
		t.Errorf("got %v, want the reason of the failed download", err)
	}
}

func TestShallowCloneIsExplained(t *testing.T) {
	r := newRepository(t)
	r.commit()
	clone := filepath.Join(t.TempDir(), "clone")
	r.git("clone", "--depth", "1", "file://"+filepath.ToSlash(r.root), clone)
	if _, err := (guard{root: clone}).run(t.Context(), ""); err == nil || !strings.Contains(err.Error(), "git fetch --unshallow") {
		t.Errorf("got %v, want advice to fetch the history", err)
	}
}
