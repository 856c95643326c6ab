package live

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// needAddon returns the path of a program that only the nightly tier provides, or skips the test.
func needAddon(t *testing.T, name string) string {
	t.Helper()
	needRig(t, "runs "+name+" in the cluster's network")
	for _, dir := range filepath.SplitList(os.Getenv("KAAS_LIVE_ADDONS")) {
		if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return path
		}
	}
	t.Skip("needs " + name + ": `make test SUITE=kubernetes TIER=nightly` compiles it, or installs it with micromamba")
	return ""
}

// runAddon runs a program until the test ends, and shows its log if the test has failed.
func (n *namespace) runAddon(program string, arguments ...string) {
	n.t.Helper()
	log, err := os.Create(filepath.Join(n.t.TempDir(), "log"))
	if err != nil {
		n.t.Fatal(err)
	}
	defer log.Close()
	command := exec.CommandContext(n.t.Context(), program, arguments...)
	command.Stdout, command.Stderr = log, log
	if err := command.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() {
		if _ = command.Wait(); n.t.Failed() {
			text := read(n.t, log.Name())
			n.t.Logf("the end of the log of %s:\n%s", program, text[max(0, len(text)-6000):])
		}
	})
}

// proxyAddress is where Traefik listens. The rig's network is private, so the port is free.
const proxyAddress = "127.0.0.1:443"

// startTraefik runs Traefik with the flags of its providers.
func (n *namespace) startTraefik(traefik string, providers ...string) {
	n.t.Helper()
	n.runAddon(traefik, append(providers, "--entrypoints.tls.address="+proxyAddress,
		"--global.checknewversion=false", "--global.sendanonymoususage=false", "--log.level=INFO")...)
}

// rigNetwork has the addresses of the rig's nodes, pods and Services.
const rigNetwork = "198.18.0.0/15"
