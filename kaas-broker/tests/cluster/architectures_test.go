package cluster

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// TestArchitecturesTakeOverFromEachOther has an amd64 and an emulated arm64 broker on one directory.
// Each recovers what the other wrote. The emulator keeps the stronger memory ordering of its host.
func TestArchitecturesTakeOverFromEachOther(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("needs Linux on amd64")
	}
	c, options := &harness.Cluster{}, harness.Options{Dir: t.TempDir(), Overrides: map[string]string{
		"group.initial.rebalance.delay.ms": "0", "kaas.fault.history.action": "report",
	}}
	for _, options.Binary = range []string{harness.Binary(t), emulatedARM64(t)} {
		c.Add(t, options)
	}
	c.Settle(t)
	l := &faultRun{t: t, cluster: c, settle: func() { c.Settle(t) }}
	replace := func(name string, end func(testing.TB)) fault {
		return fault{name: name, happen: func() {
			end(t)
			c.Settle(t) // the other broker leads everything
			l.goOn()
			c.Resume(t)
		}}
	}
	amd64, arm64 := c.Brokers[0], c.Brokers[1]
	l.playOnRig([]fault{
		replace("kill -9 of amd64", amd64.Kill), replace("kill -9 of arm64", arm64.Kill),
		replace("shutdown of amd64", amd64.Stop), replace("shutdown of arm64", arm64.Stop),
	})
}

// emulatedARM64 returns a script that runs KAAS_BIN_ARM64, or else a new build, under qemu-user.
func emulatedARM64(t *testing.T) string {
	harness.Find(t, "qemu-aarch64")
	script := filepath.Join(t.TempDir(), "kaas")
	if built := os.Getenv("KAAS_BIN_ARM64"); built == "" {
		harness.Command{
			Program: "go", Arguments: []string{"build", "-ldflags=-w", "-o", script + ".arm64", "./kaas-broker/cmd/kaas"},
			Dir: harness.Root(t), Env: []string{"GOARCH=arm64", "CGO_ENABLED=0", "GOWORK=auto"}, Timeout: time.Hour,
		}.Run(t)
	} else if err := os.Symlink(built, script+".arm64"); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(script, []byte("#!/bin/sh\nexec qemu-aarch64 \"$0.arm64\" \"$@\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return script
}
