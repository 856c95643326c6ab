package readme

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestBackupAndRestorePages(t *testing.T) {
	t.Parallel()
	harness.NeedKaas(t)
	harness.Find(t, "restic")
	root, live := t.TempDir(), harness.FreeAddress(t)
	data, password := filepath.Join(root, "data"), filepath.Join(root, "password")
	if err := os.WriteFile(password, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	open := func(page string) *recipe {
		r := openPage(t, page, "127.0.0.1:9092", live,
			"/mnt/kaas", data, "/mnt/backup/kaas", filepath.Join(root, "repository"), "/etc/kaas/restic-password", password)
		r.env = []string{"RESTIC_CACHE_DIR=" + filepath.Join(root, "cache"), "KAAS_TOPIC_SOFT_DELETE_MS=3600000"}
		return r
	}
	backup := open("operate/backup.md")
	restore := open("operate/restore.md#Without Kubernetes#After a restore")
	topic := open("operate/restore-topic.md#Undelete a topic#Clone a topic#Rename a topic#Get back a topic from a backup")
	for _, r := range []*recipe{backup, restore} {
		// Each command has a shell of its own.
		r.env = append(r.env, strings.Fields(r.find("export ").command)[1:]...)
	}
	topic.env = restore.env
	expect := func(command, want string) {
		t.Helper()
		harness.Eventually(t, recipeTimeout, func() error {
			result := restore.shell(command).Try(t)
			return equal(command+" prints "+result.Output+result.Errors, result.Status == 0 && strings.Contains(result.Output, want), true)
		})
	}
	start := func(part, address string) *harness.Process {
		broker := restore.start(part)
		expect("kaas topics list -b "+address, "")
		return broker
	}

	lost := start("kaas --data-dir "+data, live)
	restore.shell("kaas produce -t orders one two -b " + live).Run(t)
	restore.shell("kaas produce -t visits home -b " + live).Run(t)
	restore.shell("kaas groups reset-offsets billing -t orders --to 1 -b " + live).Run(t)
	backup.run("restic init", "backups create")
	lost.Kill()
	if err := os.RemoveAll(data); err != nil {
		t.Fatal(err)
	}

	restore.run("--target "+data, "--data-dir "+data+"\n", "rm -r")
	start("kaas --data-dir "+data, live)
	restore.run("kaas consume -t orders", "--delete-config")

	restore.shell("kaas snapshots create nightly --replace -b " + live).Run(t)
	restore.shell("kaas produce -t orders mistake -b " + live).Run(t)
	topic.run("clone orders yesterday")
	expectRead := func(topic, want string) {
		t.Helper()
		restore.shell("kaas produce -t " + topic + " again -b " + live).Run(t)
		if got := restore.shell("kaas consume -t " + topic + " -g billing --max-messages 2 -b " + live).Run(t); got != want {
			t.Errorf("in %s, the group goes on with %q", topic, got)
		}
	}
	expectRead("yesterday", "two\nagain\n")

	restore.shell("kaas topics delete orders -b " + live).Run(t)
	topic.run("restore orders -b")
	expect("kaas consume -e -t orders -b "+live, "mistake")

	restore.shell("kaas topics delete orders -b " + live).Run(t)
	topic.run("--backup latest")
	expectRead("orders", "two\nagain\n")
	expect("kaas consume -e -t visits-old -b "+live, "home")
	expect("kaas topics describe orders -b "+live, "kaas.cleanup.paused=true")

	restore.shell("kaas groups reset-offsets billing -t visits --to 1 -b " + live).Run(t)
	restore.shell("kaas produce -t visits cart -b " + live).Run(t)
	topic.run("clone visits", "alter page-views", "delete visits")
	expectRead("page-views", "cart\nagain\n")
	for _, onKubernetes := range []string{"helm template", "kubectl wait", "kubectl logs", "kubectl delete"} {
		topic.find(onKubernetes) // kaas-k8s/tests/live runs them
	}
}
