package launch

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// The child exits without cleanup, as a test that times out does. Its brokers inherit a pipe, which
// ends when all of them have.
func TestBrokersEndWithTheirTest(t *testing.T) {
	if dir := os.Getenv("LAUNCH_TEST_DIR"); dir != "" {
		startBrokers(t, dir)
		os.Exit(3)
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env, child.ExtraFiles = append(os.Environ(), "LAUNCH_TEST_DIR="+t.TempDir()), []*os.File{writer}
	if output, _ := child.CombinedOutput(); child.ProcessState.ExitCode() != 3 {
		t.Fatalf("the child has failed:\n%s", output)
	}
	writer.Close()
	reader.SetReadDeadline(time.Now().Add(time.Minute))
	if said, err := io.ReadAll(reader); err != nil || string(said) != "started\n" {
		t.Errorf("the pipe has %q, and ends with: %v", said, err)
	}
}

func startBrokers(t *testing.T, dir string) {
	script := filepath.Join(dir, "start.sh")
	written := os.WriteFile(script, []byte("#!/bin/sh\nsleep 90 &\necho $! >\"$1/pid\"\necho started >&3\n"), 0o700)
	_, started := Start(exec.Command("sleep", "90"), filepath.Join(dir, "log"))
	kafka, err := Apache{Script: script, Dir: dir, Address: "127.0.0.1:1"}.Start()
	if err == nil {
		err = kafka.AwaitScript()
	}
	if err := errors.Join(written, started, err); err != nil {
		t.Fatal(err)
	}
}
