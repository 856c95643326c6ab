// Package restic backs up and restores a cluster's snapshot with restic, as docs/operate/backup.md and
// restore.md describe.
package restic

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// Repository is an initialized repository.
type Repository struct {
	location string
	dirs     []string // of the last backup
}

// Init creates a repository at a location in restic's syntax.
func Init(t testing.TB, location string) *Repository {
	t.Helper()
	r := &Repository{location: location}
	r.command(t, "init").Run(t)
	return r
}

func (r *Repository) command(t testing.TB, arguments ...string) harness.Command {
	t.Helper()
	return harness.Command{
		Program: harness.Find(t, "restic"), Arguments: append([]string{"--no-cache", "--repo", r.location}, arguments...),
		Env: []string{"RESTIC_PASSWORD=test"},
	}
}

func kaas(t testing.TB, arguments ...string) string {
	t.Helper()
	return harness.Command{Program: harness.Binary(t), Arguments: append([]string{"snapshots"}, arguments...)}.Run(t)
}

// Snapshot takes the snapshot that Backup saves.
func (r *Repository) Snapshot(t testing.TB, bootstrap string) {
	t.Helper()
	r.dirs = strings.Fields(kaas(t, "create", "nightly", "--replace", "-b", bootstrap))
}

// UseMount makes Backup and Restore use another path of the cluster's only volume.
func (r *Repository) UseMount(path string) {
	r.dirs = []string{filepath.Join(path, ".kaas-snapshots", "nightly")}
}

// Backup verifies, saves and deletes the snapshot. It returns the size of the files that restic has
// read, and of all files.
func (r *Repository) Backup(t testing.TB, bootstrap string) (read, total int64) {
	t.Helper()
	kaas(t, append([]string{"verify", "--share", "10%"}, r.dirs...)...)
	report := r.command(t, append([]string{"backup", "--json", "--verbose=2", "--host", "kaas", "--ignore-inode"}, r.dirs...)...).Run(t)
	for line := range strings.Lines(report) {
		var event struct{ Action, Item string }
		if json.Unmarshal([]byte(line), &event) != nil || event.Action == "" {
			continue
		}
		if info, err := os.Stat(event.Item); err == nil && !info.IsDir() {
			if total += info.Size(); event.Action != "unchanged" {
				read += info.Size()
			}
		}
	}
	kaas(t, "delete", "nightly", "--backed-up", "-b", bootstrap)
	return read, total
}

// Restore erases the volumes of stopped brokers, and restores the last backup on them. flags name
// these volumes.
func (r *Repository) Restore(t testing.TB, flags ...string) {
	t.Helper()
	for _, dir := range r.dirs {
		if err := os.RemoveAll(filepath.Dir(filepath.Dir(dir))); err != nil {
			t.Fatal(err)
		}
	}
	fetched := t.TempDir()
	r.command(t, "restore", "latest", "--host", "kaas", "--target", fetched).Run(t)
	dirs := slices.Clone(r.dirs)
	for i := range dirs {
		dirs[i] = filepath.Join(fetched, dirs[i])
	}
	t.Log(kaas(t, slices.Concat([]string{"restore"}, dirs, flags)...))
	if err := os.RemoveAll(fetched); err != nil {
		t.Fatal(err)
	}
}
