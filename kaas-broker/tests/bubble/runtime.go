package bubble

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
)

// Change replaces a piece of a source file, which must be in it once.
type Change struct{ File, Old, New string }

// ofRuntime are relative to the runtime's folder.
var ofRuntime = []Change{
	{"rand.go", "\tglobalRand.state.Init(*seed)\n", "\t*seed = [32]byte{1}\n\tglobalRand.state.Init(*seed)\n"},
	// Goroutines share one pair of generators instead of using their thread's. New threads and
	// contended runtime locks do not draw from those, since their number depends on the load.
	{
		"rand.go", "\tmp.cheaprand = uint32(rand())\n\tmp.cheaprand64 = rand()\n}\n",
		"\tmp.cheaprand = uint32(seed[0])\n\tmp.cheaprand64 = seed[1]\n}\nvar seeded m\n",
	},
	{"rand.go", "globalRand.init = true", "globalRand.init = true; seeded.chacha8.Init64([4]uint64{1})"},
	{"rand.go", "c := &mp.chacha8", "c := &mp.chacha8; if getg() == mp.curg { c = &seeded.chacha8 }"},
	{
		"rand.go", "func cheaprand() uint32 {\n\tmp := getg().m",
		"func cheaprand() uint32 {\n\tmp := getg().m; if getg() == mp.curg && mp.locks == 0 { mp = &seeded }",
	},
	{"time.go", "t.rand = cheaprand()", "t.rand = rand32()"},
	// The scheduler polls its global queue at every 61st tick.
	{"synctest.go", "\tgp.bubble = bubble\n", "\tgp.bubble = bubble\n\tgp.m.p.ptr().schedtick = 0\n"},
	// A finalizer runs outside of the bubble, and that of franz-go's zstd decoder closes a channel.
	{"mfinal.go", "func SetFinalizer(obj any, finalizer any) {\n", "func SetFinalizer(obj any, finalizer any) {\n\tif getg().bubble != nil { return }\n"},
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
	kept := filepath.Join(os.TempDir(), fmt.Sprintf("kaas-bubble-%s-%d", runtime.Version(), os.Getuid()))
	if err := os.MkdirAll(kept, 0o700); err != nil {
		return "", err
	}
	root, err := toolchain(ctx, kept)
	if err != nil {
		return "", err
	}
	replaced := map[string]string{}
	for _, c := range ofRuntime {
		original := filepath.Join(root, "src", "runtime", c.File)
		if replaced[original], err = c.make(cmp.Or(replaced[original], original), kept); err != nil {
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
	command := exec.CommandContext(ctx, filepath.Join(root, "bin", "go"),
		"test", "-c", "-vet", "off", "-ldflags=-w", "-tags", "synctests", "-overlay", overlay, "-o", program, ".")
	// The compiler is faster with a larger heap.
	command.Env = append(os.Environ(), "GOROOT="+root, "GOTOOLCHAIN=local", "GOGC=400")
	if output, err := command.CombinedOutput(); err != nil {
		return "", fmt.Errorf("go test -c: %w\n%s", err, output)
	}
	return program, nil
}

// make writes the changed file into a folder. Its name is its hash, since builds share the folder.
func (c Change) make(original, into string) (changed string, err error) {
	source, err := os.ReadFile(original)
	if err != nil {
		return "", err
	}
	if count := bytes.Count(source, []byte(c.Old)); count != 1 {
		return "", fmt.Errorf("%s has %d times what is to be changed: %q", original, count, c.Old)
	}
	source = bytes.Replace(source, []byte(c.Old), []byte(c.New), 1)
	changed = filepath.Join(into, fmt.Sprintf("%x.go", sha256.Sum256(source)))
	return changed, write(changed, source)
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
