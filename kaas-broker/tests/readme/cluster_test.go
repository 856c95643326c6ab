package readme

import (
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// Nothing is started when one of the brokers could not have its port.
func TestClusterNeedsItsPorts(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	_, port, err := net.SplitHostPort(taken.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	script := filepath.Join(harness.Root(t), "scripts", "cluster.sh")
	for port, want := range map[string]string{
		port:    "port " + port + ", which broker 1 needs, is in use",
		"65400": "PORT is a number from 1 to 65333",
		"many":  "PORT is a number from 1 to 65333",
	} {
		result := harness.Command{Program: script, Env: []string{"PORT=" + port, "DIR=" + t.TempDir()}}.Try(t)
		if result.Status == 0 || !strings.Contains(result.Errors, want) || result.Output != "" {
			t.Errorf("PORT=%s: status %d\n%s%s", port, result.Status, result.Output, result.Errors)
		}
	}
}

func TestFailedClusterScriptLeavesNoBroker(t *testing.T) {
	needPorts(t, "docs/operate/cluster.md")
	dir := t.TempDir()
	// The script fails after it has started broker 2, because it cannot write that process id.
	const prepare = `mkdir -p bin/broker-2.pid && ln -s "$0/scripts" scripts &&
printf '#!/bin/sh\n[ "$1" = init ] || exec sleep 300\n' >bin/kaas && chmod +x bin/kaas && exec scripts/cluster.sh >output 2>&1`
	result := harness.Command{Program: "sh", Arguments: []string{"-c", prepare, harness.Root(t)}, Dir: dir}.Try(t)
	if result.Status == 0 {
		t.Error("the script has not failed")
	}
	text, err := os.ReadFile(filepath.Join(dir, "bin", "broker-1.pid"))
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	if syscall.Kill(pid, 0) == nil {
		t.Errorf("broker 1 still runs as process %d", pid)
	}
}
