package readme

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// TestSystemdFilesPassTheDoctor runs the commands of deploy/systemd, with other paths and
// addresses.
func TestSystemdFilesPassTheDoctor(t *testing.T) {
	testtier.Nightly(t)
	dir, address, health := t.TempDir(), harness.FreeAddress(t), harness.FreeAddress(t)
	here := strings.NewReplacer("/etc/kaas/ca.crt", dir+"/broker.crt", "/etc/kaas", dir, "/mnt", dir, "/var/cache/kaas", dir+"/cache",
		"/usr/local/bin/kaas", harness.Binary(t), "host1:9092", address, "0.0.0.0:9092", address, "0.0.0.0:8080", health, "=9094", "=0")
	files := map[string]string{}
	for _, name := range []string{"server.properties", "kaas.service", "kaas-backup.service"} {
		text, err := os.ReadFile(filepath.Join(harness.Root(t), "deploy", "systemd", name))
		files[name] = here.Replace(string(text))
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(files[name]), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	backup := commandOfUnit(files["kaas-backup.service"])
	backup.Env = append(backup.Env, "RESTIC_REPOSITORY="+dir+"/repository", "RESTIC_PASSWORD=test")
	command := func(program, line string) harness.Command {
		return harness.Command{Program: program, Arguments: strings.Fields(line), Dir: dir, Env: backup.Env}
	}
	kaas := func(line string) harness.Command { return command(backup.Program, line+" --data-dir control/kaas") }
	command(harness.Find(t, "openssl"), "req -x509 -newkey rsa:2048 -nodes -subj /CN=broker -addext subjectAltName=IP:127.0.0.1 -keyout broker.key -out broker.crt").Run(t)
	command(harness.Find(t, "restic"), "init").Run(t)
	command("mkdir", "-p shared/kaas control/kaas").Run(t)
	// A broker founds no cluster in an empty directory of a local disk.
	command(backup.Program, "init --data-dir shared/kaas --cluster-dir control/kaas").Run(t)
	succeeds := func(c harness.Command) {
		harness.Eventually(t, time.Minute, func() error {
			if result := c.Try(t); result.Status != 0 {
				return fmt.Errorf("%s: %s%s", c, result.Output, result.Errors)
			}
			return nil
		})
	}

	broker := harness.Launch(t, commandOfUnit(files["kaas.service"]), func(string) {})
	succeeds(kaas("topics create orders --if-not-exists"))
	kaas("produce --topic orders hello").Run(t)
	succeeds(kaas("status"))
	backup.Run(t)
	response, err := http.Get("http://" + health + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	// The test has one machine, with one disk for the volumes and the repository.
	succeeds(kaas("doctor --accept file-system,space,cluster-volume,backup,brokers,cpu-limit,addresses"))
	broker.Terminate(t, time.Minute)
}

func commandOfUnit(unit string) (c harness.Command) {
	for line := range strings.Lines(strings.ReplaceAll(unit, "%%", "%")) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), "="); key {
		case "ExecStart":
			words := strings.Fields(value)
			c.Program, c.Arguments = words[0], words[1:]
		case "Environment":
			c.Env = append(c.Env, value)
		}
	}
	return c
}
