package backup

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// console runs kaas and restic on one repository, for the host of the release kaas in the namespace kafka.
type console struct {
	t   *testing.T
	env []string
}

const host = " --host kaas.kafka"

func newConsole(t *testing.T, repository string) *console {
	t.Helper()
	harness.NeedKaas(t)
	c := &console{t, []string{"RESTIC_REPOSITORY=" + repository, "RESTIC_PASSWORD=test", "RESTIC_CACHE_DIR=" + t.TempDir()}}
	c.restic("init")
	return c
}

func (c *console) restic(line string) string {
	c.t.Helper()
	return harness.Command{Program: harness.Find(c.t, "restic"), Arguments: strings.Fields(line), Env: c.env}.Run(c.t)
}

// expect runs kaas against a broker, and checks its exit code and output.
func (c *console) expect(b *harness.Broker, line string, status int, texts ...string) {
	c.t.Helper()
	env := append(slices.Clone(c.env), "KAAS_BOOTSTRAP_SERVER="+b.Bootstrap())
	result := harness.Command{Program: harness.Binary(c.t), Arguments: strings.Fields(line), Env: env, Timeout: 2 * timeout}.Try(c.t)
	for _, text := range append(texts, "") {
		if result.Status != status || !strings.Contains(result.Output+result.Errors, text) {
			c.t.Fatalf("kaas %s: want %d and %q, got %+v", line, status, text, result)
		}
	}
}

// unchangedBy checks that the repository has the same backups afterwards.
func (c *console) unchangedBy(do func()) {
	c.t.Helper()
	before := c.restic("snapshots --json --no-lock")
	do()
	if after := c.restic("snapshots --json --no-lock"); after != before {
		c.t.Fatalf("the backups were %s, and are %s", before, after)
	}
}

// beforeBackup returns a console whose restic runs a script before each backup. $real is restic itself.
func (c *console) beforeBackup(script string) *console {
	dir := c.t.TempDir()
	text := fmt.Sprintf("#!/bin/sh\nreal=%q\nif [ \"$1\" = backup ]; then\n%s\nfi\nexec \"$real\" \"$@\"\n", harness.Find(c.t, "restic"), script)
	// Another test's child could inherit a descriptor of this process, and keep the script from starting.
	harness.Command{Program: "sh", Arguments: []string{"-c", "cat > restic && chmod +x restic"}, Dir: dir, Input: text}.Run(c.t)
	return &console{c.t, append(slices.Clone(c.env), "PATH="+dir+":"+os.Getenv("PATH"))}
}

// restoreLatest starts a new broker on the latest backup of a data directory.
func (c *console) restoreLatest(original string) *harness.Broker {
	c.t.Helper()
	fetched, data := c.t.TempDir(), c.t.TempDir()
	c.restic("restore latest --target " + fetched + host)
	report := kaas(c.t, "snapshots restore "+filepath.Join(fetched, original, ".kaas-snapshots", "backup")+" --data-dir "+data)
	if !strings.Contains(report, "kaas backups adopt") {
		c.t.Errorf("the restore does not name the adoption:\n%s", report)
	}
	return harness.Start(c.t, harness.Options{Dir: data})
}

// backUpAsTheLastRelease runs the backup with the last release's program.
func (c *console) backUpAsTheLastRelease(b *harness.Broker) {
	c.t.Helper()
	arguments := strings.Fields(create + " -b " + b.Bootstrap())
	harness.Command{Program: harness.LastRelease(c.t).Binary(c.t), Arguments: arguments, Env: c.env}.Run(c.t)
}

const (
	create  = "backups create --keep-last 1 --keep-within 0 --share 10%" + host
	adopt   = "backups adopt" + host
	consume = "consume -t orders --from-beginning --max-messages "
	healthy = "No problems"
)

func TestOwnershipInADirectory(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	ownership(t, t.TempDir())
}

// It is not parallel, because the rig sets this process's variables.
func TestOwnershipOnS3(t *testing.T) {
	testtier.Nightly(t)
	ownership(t, startS3(t))
}

func ownership(t *testing.T, repository string) {
	c, original := newConsole(t, repository), harness.Start(t, harness.Options{Binary: harness.LastRelease(t).Binary(t)})
	c.expect(original, "produce -t orders one", 0)
	c.backUpAsTheLastRelease(original)
	original.Stop(t)
	original.ResumeAs(t, harness.Binary(t))

	drill, empty := c.restoreLatest(original.Dir()), harness.Start(t, harness.Options{})
	c.expect(drill, consume+"1", 0, "one")
	refused := func() {
		c.expect(drill, create, 1, "refused", "run kaas backups adopt")
		c.expect(drill, "status", 0, "Warning: the backup of", "run kaas backups adopt")
		c.expect(empty, create, 1, "refused", "If the data was lost")
		c.expect(empty, "status", 0, "Warning: the backup of", "If the data was lost")
		c.expect(empty, adopt, 1, "--force")
	}
	c.unchangedBy(refused)
	c.expect(original, "produce -t orders two", 0)
	c.expect(original, create, 0, "Kept 1 backup, and removed 1.")
	c.unchangedBy(refused)
	c.expect(empty, "backups create --keep-last 1 --host another", 0, "removed 0")

	// A rollback reads the state and backs up, and the next upgrade continues.
	original.Stop(t)
	original.ResumeAs(t, harness.LastRelease(t).Binary(t))
	status := harness.Command{Program: original.Program(), Arguments: []string{"status", "-b", original.Bootstrap()}}.Run(t)
	if !strings.Contains(status, "Last backup") {
		t.Errorf("the last release does not know the backup:\n%s", status)
	}
	c.backUpAsTheLastRelease(original)
	original.Stop(t)
	original.ResumeAs(t, harness.Binary(t))
	c.expect(original, create, 0)

	// The restore is for real, and the original turns up again.
	restored := c.restoreLatest(original.Dir())
	c.expect(restored, consume+"2", 0, "one\ntwo")
	c.expect(restored, adopt, 0, "adopted")
	c.expect(restored, create, 0, "removed 1")
	c.unchangedBy(func() { c.expect(original, create, 1, "by another copy") })

	restored.Stop(t)
	c.expect(restored, "repair-volumes --data-dir "+restored.Dir(), 0, "kaas backups adopt")
	restored.Resume(t)
	c.unchangedBy(func() { c.expect(restored, create, 1, "restored or repaired") })
}

func TestDisturbedRunsInADirectory(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	disturbedRuns(t, t.TempDir())
}

func TestDisturbedRunsOnS3(t *testing.T) {
	testtier.Nightly(t)
	disturbedRuns(t, startS3(t))
}

func disturbedRuns(t *testing.T, repository string) {
	c, b := newConsole(t, repository), harness.Start(t, harness.Options{})
	c.expect(b, "produce -t orders one", 0)
	extra := filepath.Join(t.TempDir(), "extra")
	c.expect(b, create+" --include "+extra+" -o json -- cp "+filepath.Join(b.Dir(), ".kaas-snapshots/backup/inventory.json")+" "+extra, 0, `"kept": 1`)
	var inventory struct{ Name string }
	if err := json.Unmarshal([]byte(c.restic("dump --quiet latest "+extra)), &inventory); err != nil || inventory.Name != "backup" {
		t.Errorf("the included file has %+v: %v", inventory, err)
	}
	c.unchangedBy(func() {
		c.beforeBackup(harness.Binary(t)+" snapshots create backup --replace").expect(b, create, 1, "was replaced")
		c.expect(b, create+" -- false", 1, "false: exit status 1")
		(&console{t, append(slices.Clone(c.env), "RESTIC_PASSWORD=wrong")}).expect(b, create, 1, "wrong password")
		c.expect(b, "status", 0, "Warning: the backup of", "while checking the repository")

		c.beforeBackup(`cd "$(dirname "$0")" && mkfifo input
			"$real" backup --stdin <input & child=$!
			exec 3>input
			until [ -n "$("$real" list locks --no-lock --quiet)" ]; do sleep 0.1; done
			kill -9 $child; wait $child; kill -9 $PPID; exit 1`).expect(b, create, -1)
	})
	if c.restic("list locks --no-lock --quiet") == "" {
		t.Fatal("the killed run has left no lock")
	}
	c.expect(b, "produce -t orders two", 0)
	c.expect(b, create, 0, "removed 1")
	c.expect(b, "status", 0, healthy)
	c.expect(c.restoreLatest(b.Dir()), consume+"2", 0, "one\ntwo")
}

func TestABackupWarnsOfRemoteRecords(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	c := newConsole(t, t.TempDir())
	for delay, want := range map[string]string{"0": "deleted without a delay", "1": "is older than the 1ms", "86400000": "use other storage\"\n"} {
		b := harness.Start(t, harness.Options{Flags: []string{"--remote-storage", "file://" + t.TempDir(), "--override", "kaas.remote.delete.delay.ms=" + delay}})
		c.expect(b, "topics create orders -c remote.storage.enable=true", 0)
		c.expect(b, "produce -t orders one", 0)
		c.expect(b, "backups create -o json --host "+delay, 0, want) // the warning would follow that about the file system
	}
}
