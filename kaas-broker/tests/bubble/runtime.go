package bubble

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// Change replaces a piece of a source file, which must be in it once.
type Change struct{ File, Old, New string }

// ofRuntime are relative to the runtime's folder.
var ofRuntime = []Change{
	{"rand.go", "\tglobalRand.state.Init(*seed)\n", "\t*seed = [32]byte{1}\n\tglobalRand.state.Init(*seed)\n"},
	{"proc.go", "if retake(now) != 0 {", "if now-runtimeInitTime > 60e9 && retake(now) != 0 {"},
	{
		"runtime2.go", "var isIdleInSynctest = [len(waitReasonStrings)]bool{\n",
		"var isIdleInSynctest = [len(waitReasonStrings)]bool{\n\twaitReasonSyncMutexLock: true, waitReasonSyncRWMutexRLock: true, waitReasonSyncRWMutexLock: true,\n",
	},
}

// build builds the tests of the package in the working directory over the changed runtime, with
// further changes, into dir.
func build(ctx context.Context, dir string, further ...Change) (program string, err error) {
	program = filepath.Join(dir, "seed.test")
	output, err := exec.CommandContext(ctx, "go", "env", "GOROOT").Output()
	if err != nil {
		return "", fmt.Errorf("go env GOROOT: %w", err)
	}
	// Where the next build finds the same files, since what Go has built of others would have to be
	// built anew.
	kept := filepath.Join(os.TempDir(), fmt.Sprintf("kaas-bubble-%s-%d", runtime.Version(), os.Getuid()))
	if err := os.MkdirAll(kept, 0o700); err != nil {
		return "", err
	}
	replaced := map[string]string{}
	for _, c := range ofRuntime {
		original := filepath.Join(strings.TrimSpace(string(output)), "src", "runtime", c.File)
		if replaced[original], err = c.make(original, kept); err != nil {
			return "", fmt.Errorf("package bubble does not fit %s: %w", runtime.Version(), err)
		}
	}
	for _, c := range further {
		original, err := filepath.Abs(c.File)
		if err == nil {
			replaced[original], err = c.make(original, dir)
		}
		if err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replaced})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	if err := write(overlay, text); err != nil {
		return "", err
	}
	command := exec.CommandContext(ctx, "go", "test", "-c", "-vet", "off", "-tags", "synctests", "-overlay", overlay, "-o", program, ".")
	if output, err := command.CombinedOutput(); err != nil {
		return "", fmt.Errorf("go test -c: %w\n%s", err, output)
	}
	return program, nil
}

// make writes the changed file into a folder.
func (c Change) make(original, into string) (changed string, err error) {
	source, err := os.ReadFile(original)
	if err != nil {
		return "", err
	}
	if count := bytes.Count(source, []byte(c.Old)); count != 1 {
		return "", fmt.Errorf("%s has %d times what is to be changed: %q", original, count, c.Old)
	}
	changed = filepath.Join(into, filepath.Base(original))
	return changed, write(changed, bytes.Replace(source, []byte(c.Old), []byte(c.New), 1))
}

// write replaces a file at once: other builds may read it.
func write(name string, data []byte) error {
	temporary, err := os.CreateTemp(filepath.Dir(name), "new")
	if err != nil {
		return err
	}
	_, err = temporary.Write(data)
	if closed := temporary.Close(); err == nil {
		err = closed
	}
	if err != nil {
		return err
	}
	return os.Rename(temporary.Name(), name)
}
