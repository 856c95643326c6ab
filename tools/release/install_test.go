package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// cloneHead clones HEAD of this repository. It moves the pins in the clone, so that a change passes
// without `make pin`.
func cloneHead(t *testing.T) shell {
	// With its tags, because a pinned commit may require them.
	s := newRepository(t, "git fetch -q --tags %q HEAD && git checkout -q -B main FETCH_HEAD")
	must(t, pin(t.Context(), open(t, s), t.Output()))
	return s
}

// unreleasedCopy has the files of HEAD, without its history and its tags.
func unreleasedCopy(t *testing.T) shell {
	return newRepository(t, "git -C %q archive HEAD | tar -x && git add -f . && git commit -qm first")
}

// newRepository runs a script in an empty repository. Its one verb gets the root of this one.
func newRepository(t *testing.T, fill string) shell {
	if testing.Short() {
		t.Skip("compiles every module")
	}
	useOwnGitIdentity(t)
	s := shell{dir: t.TempDir()}
	root := shell{dir: "."}.run(t, "git rev-parse --show-toplevel")
	s.run(t, "git init -q -b main && "+fmt.Sprintf(fill, root))
	return s
}

// installSteps returns the commands below a heading of the page on installing, for a clone.
func installSteps(t *testing.T, clone shell, heading string) string {
	block := regexp.MustCompile("(?s)# " + heading + "\n.*?```sh\n(.*?)```").FindStringSubmatch(clone.read(t, "docs/start/install.md"))
	if block == nil {
		t.Fatalf("the page has no commands under %q", heading)
	}
	return strings.NewReplacer("CHECKOUT", clone.dir, "URL", "file://"+clone.dir).Replace(block[1])
}

// ownModuleCache keeps a test's commits and tags out of the user's module cache, from which it copies
// other modules.
func ownModuleCache(t *testing.T) []string {
	settings := strings.Split(shell{}.run(t, "go env GOMODCACHE GOPROXY GOFLAGS GOOS"), "\n")
	return []string{"GOMODCACHE=" + t.TempDir(), "GOPROXY=file://" + settings[0] + "/cache/download," + settings[1], "GOFLAGS=-modcacherw " + settings[2]}
}

// user returns the environment of a user who has set the page's variables for the URL of a clone.
func user(t *testing.T, clone shell) []string {
	exports, _, _ := strings.Cut(installSteps(t, clone, "From a git URL"), "go get")
	return append(ownModuleCache(t), strings.Split(clone.run(t, exports+"env | grep -E '^(GIT_CONFIG_|GOPRIVATE=)'"), "\n")...)
}

func TestInstallPage(t *testing.T) {
	clone := cloneHead(t)
	t.Run("Programs", func(t *testing.T) {
		s := shell{dir: t.TempDir()}
		shell{dir: clone.dir, env: []string{"GOBIN=" + s.dir}}.run(t, installSteps(t, clone, "Programs"))
		servesRecords(t, s.dir)
		contains(t, s.run(t, "./kaas-log verify data"), "greetings")
	})
	libraries := strings.Fields(clone.run(t, "scripts/modules.sh libraries && echo kaas-operator"))
	if strings.HasPrefix(os.Getenv("TIER"), "change") {
		libraries = []string{"kaas-storage", "kaas-broker"}
	}
	env := ownModuleCache(t)
	for _, way := range []string{"From a checkout", "From a git URL"} {
		for _, dir := range libraries {
			t.Run(way+"/"+dir, func(t *testing.T) {
				runReadme(t, clone, dir, strings.ReplaceAll(installSteps(t, clone, way), "kaas-storage", dir), env)
			})
		}
	}
}

func TestGoInstallWithoutTags(t *testing.T) {
	nightly(t, "compiles the programs at their pins")
	clone := cloneHead(t)
	s := shell{dir: t.TempDir(), env: user(t, clone)}
	for _, program := range []string{product, "kaas-storage/cmd/kaas-log"} {
		s.run(t, "GOBIN=$PWD go install "+pathPrefix+program+"@main")
	}
	pinned := clone.run(t, "awk '$1 == \""+pathPrefix+"kaas-broker\" { print $2 }' "+product+"/go.mod")
	if got := s.run(t, "./kaas --version"); !strings.HasSuffix(got, "-dev+"+pinned[len(pinned)-12:]) {
		t.Errorf("--version prints %q, and the broker is %q", got, pinned)
	}
	servesRecords(t, s.dir)
}

// runReadme saves the first Go block of a library's README in a new module, takes the steps that add
// the library, and runs it. A text block after a program is the expected output.
func runReadme(t *testing.T, clone shell, dir, steps string, env []string) {
	s := shell{dir: t.TempDir(), env: env}
	s.run(t, "go mod init example.com/use")
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```\n(?:\n```text\n(.*?)\n```)?").FindStringSubmatch(clone.read(t, dir+"/README.md"))
	switch {
	case dir == "kaas-operator": // its README has no example: it is a program first
		s.write(t, "use.go", fmt.Sprintf("package use\nimport _ %q\n", pathPrefix+dir))
		s.run(t, steps+"\ngo build")
	case blocks == nil:
		t.Fatal("the README has no example")
	case !strings.HasPrefix(blocks[1], "package main"):
		s.write(t, "use_test.go", blocks[1])
		contains(t, s.run(t, steps+"\ngo test -v"), "--- PASS")
	default:
		s.write(t, "main.go", blocks[1])
		s.run(t, steps)
		if got, want := s.run(t, "go run ."), blocks[2]; got != want || want == "" {
			t.Errorf("the example printed\n%s\nand the README says\n%s", got, want)
		}
	}
}

// servesRecords writes a record to the kaas in dir, and reads it.
func servesRecords(t *testing.T, dir string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	address := listener.Addr().String()
	must(t, listener.Close())
	broker := exec.CommandContext(t.Context(), filepath.Join(dir, "kaas"),
		"--data-dir", filepath.Join(dir, "data"), "--listeners", "PLAINTEXT://"+address, "--health-addr", "off", "--log-format", "text")
	banner, err := broker.StdoutPipe()
	must(t, err)
	broker.Stderr = t.Output()
	must(t, broker.Start())
	defer broker.Wait()
	defer broker.Process.Signal(os.Interrupt)
	_, err = banner.Read(make([]byte, 1)) // the broker prints its banner when it listens
	must(t, err)

	s := shell{dir: dir, env: []string{"KAAS_BOOTSTRAP_SERVER=" + address}}
	s.run(t, "./kaas produce --topic greetings hello")
	if got := s.run(t, "./kaas consume --topic greetings --from-beginning --max-messages 1"); got != "hello" {
		t.Errorf("consumed %q", got)
	}
}
