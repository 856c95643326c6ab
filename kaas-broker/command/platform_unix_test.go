//go:build unix

package command

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
)

func TestPlatformBesideTheBroker(t *testing.T) {
	t.Parallel()
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	command := exec.Command(binary, freePorts(nil)...)
	command.Env = append(os.Environ(), asKaas+"="+testPlatform)
	p := serving(t, launchCommand(t, command))
	mention(t, "greeting", p.await(t, "kaas started"), []string{`"broker_id":7`})
	mention(t, "log", p.await(t, "beside the broker"), []string{p.address})
	if _, health := p.get(t, "/healthz"); !strings.Contains(health, "v7.7.7") {
		t.Errorf("the version of the platform is not in %s", health)
	}
	if _, metrics := p.get(t, "/metrics"); metrics != "kaas_requests_total 1" {
		t.Errorf("/metrics is %s", metrics)
	}
	p.signal(t, syscall.SIGTERM)
	p.exits(t, exitOK, "kaas shut down cleanly")
	mention(t, "log", p.output.String(), []string{"telemetry is closed"})
	if before, _, _ := strings.Cut(p.output.String(), "kaas shut down cleanly"); !strings.Contains(before, "no longer beside the broker") {
		t.Error("the program has not waited for its platform")
	}
}
