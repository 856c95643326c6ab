package manifests

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

// The Job's command line must work, and its user must have the ACLs that the command needs.
func TestJobOfMirrorPush(t *testing.T) {
	text, err := os.ReadFile("../../../deploy/examples/mirror-push.yaml")
	if err != nil {
		t.Fatal(err)
	}
	user, rest, _ := strings.Cut(string(text), "\n---\n")
	var job struct {
		Spec struct {
			Template struct {
				Spec struct{ Containers []struct{ Args []string } }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(rest), &job); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name, text string) string {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	kaas, kafka := brokertest.Start(t, brokertest.Authorization(), brokertest.Config("super.users", "User:admin")), brokertest.Start(t)
	kaas.CreateUser("admin", "secret")
	admin := clitest.NewShell(t, kaas.Addr())
	admin.Environ = append(admin.Environ, "KAAS_CLIENT_USERNAME=admin", "KAAS_CLIENT_PASSWORD=secret")
	admin.Expect("apply -f "+write("user.yaml", user), 0)
	admin.Expect("produce -t orders hello", 0)
	admin.Await("groups reset-offsets billing -t orders --to 1", 0)

	line := strings.NewReplacer(
		"$(BROKERS)", kaas.Addr(),
		"/kaas-user/client.properties", write("kaas.properties", admin.Expect("users add mirror-push -o properties", 0).Stdout),
		"/kafka/client.properties", write("kafka.properties", "bootstrap.servers="+kafka.Addr()),
	).Replace(strings.Join(job.Spec.Template.Spec.Containers[0].Args, " "))
	clitest.NewShell(t, kaas.Addr()).Expect(line+" --dry-run", 0, "would copy 1 record and the offsets of 1 group", "!warning")
}
