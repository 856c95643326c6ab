package backup

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

func TestABackupAfterAMistakeKeepsTheOneBefore(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	c, b := newConsole(t, t.TempDir()), harness.Start(t, harness.Options{})
	old := func(line string) {
		b.Stop(t)
		b.ResumeAs(t, harness.LastRelease(t).Binary(t))
		harness.Command{Program: b.Program(), Arguments: strings.Fields(line + " -b " + b.Bootstrap()), Env: c.env}.Run(t)
		b.Stop(t)
		b.ResumeAs(t, harness.Binary(t))
	}
	c.expect(b, "produce -t orders one", 0)
	c.expect(b, "produce -t part.0.json part", 0)
	old("backups create --keep-last 1")
	c.expect(b, "topics delete orders", 0)
	c.expect(b, "backups create --keep-last 1", 0, "Kept 2 backups, and removed 0.", "same file system")
	old("topics restore part.0.json=copy --backup latest")
	c.expect(b, "consume -e -t copy", 0, "part")
	c.expect(b, "backups create --keep-last 1 --keep-within 0", 0, "Kept 1 backup, and removed 2.")
}

func TestAnUnfinishedBackupIsNotTheLatest(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	c, b := newConsole(t, t.TempDir()), harness.Start(t, harness.Options{})
	c.expect(b, "produce -t orders one", 0)
	c.expect(b, create, 0)
	c.expect(b, "doctor", 1, "backup is on the same file system")
	remove := "rm -r " + filepath.Join(b.Dir(), ".kaas-snapshots/backup/orders")
	c.beforeBackup(remove).expect(b, create, 1, "damaged during the backup")
	c.beforeBackup(remove+`; "$real" "$@"; kill -9 $PPID; exit 1`).expect(b, create, -1)
	c.expect(b, "topics restore orders=copy --backup latest", 0)
	c.expect(c.restoreLatest(b.Dir()), consume+"1", 0, "one")
}

func TestABackupFindsALostFileOfTheRepository(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	repository := t.TempDir()
	c, b := newConsole(t, repository), harness.Start(t, harness.Options{})
	c.expect(b, "produce -t orders one", 0)
	// The file's only blob, which the backups share, is the larger pack.
	shared := filepath.Join(t.TempDir(), "shared")
	must.Succeed(t, os.WriteFile(shared, random(100_000), 0o600))
	c.restic("backup --host other " + shared)
	packs, _ := filepath.Glob(filepath.Join(repository, "data/*/*"))
	line := create + " --read-back 0 --include " + shared // old restic retries each read of a lost file for a minute
	c.expect(b, line, 0)
	for _, pack := range packs {
		if info, err := os.Stat(pack); err == nil && info.Size() > 50_000 {
			must.Succeed(t, os.Remove(pack))
		}
	}
	c.unchangedBy(func() { c.expect(b, line, 1, "cannot be restored", "does not exist", "rebuild-index") })
	c.expect(b, "status", 0, "restic check has found errors")
	c.restic("rebuild-index")
	c.expect(b, line, 0, "all files were read again")
	c.expect(c.restoreLatest(b.Dir()), consume+"1", 0, "one")
}

func TestARetryRemembersAnAlteredPack(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	repository := t.TempDir()
	c, b := newConsole(t, repository), harness.Start(t, harness.Options{})
	c.expect(b, "produce -t orders one", 0)
	shared := filepath.Join(t.TempDir(), "shared")
	must.Succeed(t, os.WriteFile(shared, random(100_000), 0o600))
	c.restic("backup --host other " + shared)
	packs, _ := filepath.Glob(filepath.Join(repository, "data/*/*"))
	line := create + " --include " + shared
	c.expect(b, line, 0)
	var altered string
	for _, pack := range packs {
		if data, err := os.ReadFile(pack); err == nil && len(data) > 50_000 {
			data[1000], altered = ^data[1000], pack
			must.Succeed(t, os.Remove(pack))
			must.Succeed(t, os.WriteFile(pack, data, 0o600))
		}
	}
	c.expect(b, line, 1, "cannot be restored")
	b.Stop(t)
	b.Resume(t)
	c.expect(b, line+" --read-back 0", 1, "cannot be restored") // like a sample that misses the pack
	c.expect(b, "status", 0, "restic check has found errors")
	must.Succeed(t, os.Remove(altered))
	c.restic("rebuild-index")
	c.expect(b, line, 0)
	c.expect(c.restoreLatest(b.Dir()), consume+"1", 0, "one")
}

func random(size int) []byte {
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

func TestARepairedEmptyClusterAdoptsOnlyByForce(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	c, sameID := newConsole(t, t.TempDir()), harness.Options{Flags: []string{"--override", "kaas.cluster.id=fixed"}}
	original, empty := harness.Start(t, sameID), harness.Start(t, sameID)
	c.expect(original, "produce -t orders one", 0)
	c.expect(original, create, 0)
	empty.Stop(t)
	c.expect(empty, "repair-volumes --data-dir "+empty.Dir(), 0)
	empty.Resume(t)
	c.expect(empty, adopt, 1, "has none of them", "--force")
	c.expect(empty, "produce -t orders namesake", 0)
	c.expect(empty, adopt, 1, "has none of them")
	c.expect(empty, adopt+" --force", 0, "adopted")
	c.expect(c.restoreLatest(original.Dir()), adopt, 0, "adopted")
}

func TestTopicsNamedLikeFilesAreBackedUp(t *testing.T) {
	t.Parallel()
	c, b := newConsole(t, t.TempDir()), harness.Start(t, harness.Options{})
	names := strings.Fields("inventory.json part.0.json part.1.json __cluster __cluster.journal __coordinator .kaas-snapshots cluster.json " +
		"leader.00000001 copy fetch " + strings.Repeat(".", 249))
	for _, name := range names {
		c.expect(b, "produce -t "+name+" in-"+name, 0)
	}
	c.expect(b, "backups create"+host, 0)
	c.expect(b, "topics restore inventory.json=restored --backup latest"+host, 0)
	c.expect(b, "topics clone inventory.json cloned", 0)
	c.expect(b, "consume -e -t restored", 0, "in-inventory.json")
	c.expect(b, "consume -e -t cloned", 0, "in-inventory.json")
	restored := c.restoreLatest(b.Dir())
	for _, name := range names {
		c.expect(restored, "consume -e -t "+name, 0, "in-"+name)
	}
}
