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

// cloneHead clones HEAD of this repository without tags. It moves the pins in the clone, so that a
// change passes without `make pin`.
func cloneHead(t *testing.T) shell {
	if testing.Short() {
		t.Skip("compiles every module")
	}
	useOwnGitIdentity(t)
	s := shell{dir: t.TempDir()}
	root := shell{dir: "."}.run(t, "git rev-parse --show-toplevel")
	s.run(t, fmt.Sprintf("git init -q && git fetch -q --no-tags %q HEAD && git checkout -q -B main FETCH_HEAD", root))
	must(t, pin(t.Context(), open(t, s), t.Output()))
	return s
}

// user returns the environment of a user for whom a clone is the published repository.
func user(t *testing.T, clone shell) []string {
	env, err := localOrigin(t.Context(), clone.dir, t.TempDir())
	must(t, err)
	return append(env, "GOWORK=off")
}

func TestInstallWithoutTags(t *testing.T) {
	clone := cloneHead(t)
	env := user(t, clone)
	t.Run("programs", func(t *testing.T) {
		s := shell{dir: t.TempDir(), env: env}
		for _, program := range []string{product, "kaas-storage/cmd/kaas-log"} {
			s.run(t, "GOBIN=$PWD go install "+pathPrefix+program+"@main")
		}
		pinned := clone.run(t, "awk '$1 == \""+pathPrefix+"kaas-broker\" { print $2 }' "+product+"/go.mod")
		if got := s.run(t, "./kaas --version"); !strings.HasSuffix(got, "-dev+"+pinned[len(pinned)-12:]) {
			t.Errorf("--version prints %q, and the broker is %q", got, pinned)
		}
		servesRecords(t, s.dir)
		contains(t, s.run(t, "./kaas-log verify data"), "greetings")
	})
	r := open(t, clone)
	sampled := strings.HasPrefix(os.Getenv("TIER"), "change")
	for _, dir := range strings.Fields(clone.run(t, "scripts/modules.sh libraries")) {
		// The broker's example is in the sample: it shows that brokertest works in another module.
		if !sampled || dir == "kaas-storage" || dir == "kaas-broker" {
			t.Run(dir, func(t *testing.T) { runReadme(t, r, dir, "main", env) })
		}
	}
	// Its README has no example: it is a program first.
	t.Run("kaas-operator", func(t *testing.T) {
		s := shell{dir: t.TempDir(), env: env}
		s.write(t, "use.go", fmt.Sprintf("package use\nimport _ %q\n", pathPrefix+"kaas-operator"))
		s.run(t, "go mod init example.com/use && go get "+pathPrefix+"kaas-operator@main && go mod tidy && go build")
	})
}

// runReadme follows the README of a library in a new module: its `go get` line with the given
// version, then its first Go block. A text block after a program is the expected output.
func runReadme(t *testing.T, r *repository, dir, version string, env []string) {
	readme := shell{dir: r.root}.read(t, dir+"/README.md")
	contains(t, readme, "go get "+pathPrefix+dir+"@main\n")
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```\n(?:\n```text\n(.*?)\n```)?").FindStringSubmatch(readme)
	if blocks == nil {
		t.Fatal("the README has no example")
	}
	code, want := blocks[1], blocks[2]
	s := shell{dir: t.TempDir(), env: env}
	s.run(t, "go mod init example.com/use && go get "+pathPrefix+dir+"@"+version)
	if !strings.HasPrefix(code, "package main") {
		s.write(t, "use_test.go", code)
		contains(t, s.run(t, "go mod tidy && go test -v"), "--- PASS")
		return
	}
	s.write(t, "main.go", code)
	if got := s.run(t, "go mod tidy && go run ."); got != want || want == "" {
		t.Errorf("the example printed\n%s\nand the README says\n%s", got, want)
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
