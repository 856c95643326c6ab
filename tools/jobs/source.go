package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// source is the code of a working tree.
type source struct {
	commit string
	digest string // of all files that a result depends on
	tests  []test
}

// test is a function that go test runs.
type test struct {
	dir, name string
	marked    bool // with the comment //testtier:race
}

// String returns the text that a job's pattern is matched against.
func (t test) String() string { return t.dir + ":" + t.name }

var declaration = regexp.MustCompile(`(?m)^(//testtier:race\n)?func ((?:Test|Fuzz|Example)\w*)\(`)

// affectsResults excludes documents. It also excludes this program, whose part in a result is the
// job's command: a change of one job in the table repeats only that job.
func affectsResults(name string) bool {
	return !strings.HasSuffix(name, ".md") && !strings.HasPrefix(name, "docs/") && !strings.HasPrefix(name, "tools/jobs/")
}

// readSource reads the files as they are, so that results outlive a commit or a rebase of the same
// code. Of the untracked files it reads only Go code, because failed tests leave others behind.
func readSource(ctx context.Context, root string) (source, error) {
	commit, commitErr := git(ctx, root, "describe", "--always", "--abbrev=8", "--dirty", "--exclude=*")
	tracked, trackedErr := git(ctx, root, "ls-files", "-z")
	untracked, untrackedErr := git(ctx, root, "ls-files", "-z", "--others", "--exclude-standard", "*.go")
	if err := errors.Join(commitErr, trackedErr, untrackedErr); err != nil {
		return source{}, err
	}
	names := strings.FieldsFunc(tracked+untracked, func(r rune) bool { return r == 0 })
	slices.Sort(names)
	s := source{commit: commit}
	digest := sha256.New()
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(root, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return source{}, err
		}
		if affectsResults(name) {
			fmt.Fprintf(digest, "%q %x\n", name, sha256.Sum256(text))
		}
		s.tests = append(s.tests, testsIn(name, text)...)
	}
	s.digest = hex.EncodeToString(digest.Sum(nil))
	return s, nil
}

func testsIn(file string, text []byte) []test {
	if !strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/") {
		return nil
	}
	var tests []test
	for _, match := range declaration.FindAllSubmatch(text, -1) {
		if name := string(match[2]); name != "TestMain" {
			tests = append(tests, test{dir: path.Dir(file), name: name, marked: len(match[1]) > 0})
		}
	}
	return tests
}

func git(ctx context.Context, dir string, args ...string) (string, error) {
	command := exec.CommandContext(ctx, "git", append([]string{"-C", dir}, args...)...)
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w", args[0], err)
	}
	return strings.TrimSuffix(string(output), "\n"), nil
}
