package main

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func openDisk(t *testing.T, root string) vfs.FS {
	t.Helper()
	disk, err := vfs.OS(root)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = disk.Close() })
	return disk
}

// place is a directory on the volume that is to be tried: KAAS_TEST_DIR, or the one of temporary
// files.
func place(t *testing.T) string {
	t.Helper()
	at := os.Getenv("KAAS_TEST_DIR")
	if at == "" {
		return t.TempDir()
	}
	dir := filepath.Join(at, "kaas-log-"+strings.ToLower(rand.Text()))
	if err := os.Mkdir(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// report is the part of the JSON that scripts rely on.
type report struct {
	Holder, Taker string
	Fences        bool
	Steps         []struct {
		Name, Detail string
		OK           bool
		Millis       float64 `json:"ms"`
	}
}

// judgeReport wants every step to be fine, and nothing to be left.
func judgeReport(t *testing.T, dir string, out []byte, steps int) {
	t.Helper()
	var r report
	if err := json.Unmarshal(out, &r); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, s := range r.Steps {
		if !s.OK {
			t.Errorf("%s: %s", s.Name, s.Detail)
		}
	}
	if !r.Fences || len(r.Steps) != steps || r.Holder == r.Taker {
		t.Errorf("fences: %t; %d steps by %s and %s", r.Fences, len(r.Steps), r.Holder, r.Taker)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 0 {
		t.Errorf("%v is left, %v", left, err)
	}
}

func TestSubstrateOnOneHost(t *testing.T) {
	dir := place(t)
	code, out, problems := call("substrate", dir, "--json", "--freeze", "4s")
	if code != exitOK {
		t.Fatalf("exit %d: %s%s", code, out, problems)
	}
	judgeReport(t, dir, []byte(out), 11)
}

// Two that know nothing of each other but a directory and a name.
func TestSubstrateOnTwoHosts(t *testing.T) {
	dir := place(t)
	start := func(role string) (*exec.Cmd, *bytes.Buffer) {
		cmd := exec.Command(os.Args[0], "substrate", dir, "--role", role, "--peer", "trial", "--freeze", "4s", "--wait", "1m", "--json")
		var out bytes.Buffer
		cmd.Stdout = &out
		cmd.Stderr = io.Discard
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = cmd.Process.Kill() })
		return cmd, &out
	}
	taker, out := start("taker")
	holder, _ := start("holder")
	if err := taker.Wait(); err != nil {
		t.Errorf("taker: %v: %s", err, out)
	}
	if err := holder.Wait(); err != nil {
		t.Errorf("holder: %v", err)
	}
	judgeReport(t, dir, out.Bytes(), 11)
}

func TestSubstrateLeavesAnotherTrialAlone(t *testing.T) {
	dir := place(t)
	if err := os.Mkdir(filepath.Join(dir, "kaas-substrate-x"), 0o750); err != nil {
		t.Fatal(err)
	}
	code, _, problems := call("substrate", dir, "--role", "holder", "--peer", "x")
	if code != exitFailed || !strings.Contains(problems, "there already") {
		t.Errorf("exit %d: %s", code, problems)
	}
}
