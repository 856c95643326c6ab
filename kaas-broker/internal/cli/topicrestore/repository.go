package topicrestore

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Repository is one backup in restic's repository. It takes no lock there, so it works with
// read-only credentials and never stops a backup. kaas backups create prunes nothing while the import
// exists, but another prune can make the restore fail.
type Repository struct {
	restic    restic.Client
	backup    restic.Backup
	temporary string // has the index
	dirs      []vfs.Dir
	paths     map[string]string // in the backup, by volume
	index     *snapshots.Snapshot
}

// OpenRepository chooses a backup, and fetches its index for these topics. The caller closes it.
func OpenRepository(ctx context.Context, client restic.Client, choice Choice, topics []Topic) (_ *Repository, err error) {
	r := &Repository{restic: client, paths: map[string]string{}}
	if r.temporary, err = os.MkdirTemp("", "kaas-restore-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			r.Close()
		}
	}()
	// Each start of restic derives its key for half a second, so both run at once where restic can
	// make the same choice. The verification notices if a new backup has come between them.
	var early errgroup.Group
	fetching, cancel := context.WithCancel(ctx)
	defer cancel()
	arguments := choice.arguments()
	if arguments != nil {
		early.Go(func() error { return r.fetchIndex(fetching, arguments, topics) })
	}
	if r.backup, err = choice.find(ctx, client); err != nil {
		cancel()
	} else if arguments == nil {
		err = r.fetchIndex(ctx, []string{r.backup.ID}, topics)
	}
	if err = cmp.Or(err, early.Wait()); err != nil {
		return nil, err
	}
	return r, r.openIndex()
}

// ID is restic's short ID of the backup.
func (r *Repository) ID() string { return r.backup.ShortID() }

// Index implements Backup.
func (r *Repository) Index() *snapshots.Snapshot { return r.index }

// Close removes the index.
func (r *Repository) Close() {
	for _, dir := range r.dirs {
		_ = dir.Close()
	}
	_ = os.RemoveAll(r.temporary)
}

func (r *Repository) fetchIndex(ctx context.Context, backup []string, topics []Topic) error {
	patterns := snapshots.IndexPatterns()
	for _, t := range topics {
		patterns = append(patterns, path.Join(topicdir.EscapeInSnapshot(t.Source), "*", "*", "manifest*"))
	}
	for i, pattern := range patterns {
		patterns[i] = path.Join(snapshots.DirName, "*", pattern)
	}
	// One level down, because restic may give its target the backup's permissions.
	return r.restore(ctx, backup, patterns, filepath.Join(r.temporary, "index"), new(atomic.Int64))
}

func (r *Repository) openIndex() error {
	root := filepath.Join(r.temporary, "index")
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() || path.Base(path.Dir(name)) != snapshots.DirName {
			return unlessMissing(err)
		}
		dir, err := stores.Opener(nil).Dir(root, name)
		if err != nil {
			return err
		}
		r.dirs = append(r.dirs, dir)
		inventory, _ := snapshots.ReadInventory(dir) // Open reports the error
		r.paths[inventory.Volume] = name
		return fs.SkipDir
	})
	if err == nil && len(r.dirs) == 0 {
		return fmt.Errorf("backup %s has no snapshot of kaas: its paths are %s", r.ID(), strings.Join(r.backup.Paths, ", "))
	}
	if err == nil {
		r.index, err = snapshots.Open(r.dirs)
	}
	if err != nil {
		return fmt.Errorf("backup %s is incomplete or damaged; use another one: %s", r.ID(), strings.ReplaceAll(err.Error(), root, ""))
	}
	return nil
}

func (r *Repository) fetch(ctx context.Context, part *snapshots.Snapshot, volumes []string, to *target, done *atomic.Int64) (fetched []string, _ error) {
	literal := strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)
	var patterns []string
	for _, volume := range volumes {
		names := append(snapshots.IndexPatterns(), snapshots.ClusterPath)
		for _, p := range part.Partitions {
			if p.Volume == volume && !p.IsCoordinator() {
				names = append(names, topicdir.EscapeInSnapshot(p.Topic))
			}
		}
		for _, name := range slices.Compact(names) {
			patterns = append(patterns, "/"+path.Join(literal.Replace(r.paths[volume]), name))
		}
		fetched = append(fetched, r.paths[volume])
	}
	return fetched, r.restore(ctx, []string{r.backup.ID}, patterns, filepath.Join(to.path, snapshots.FetchPath), done)
}

func (r *Repository) restore(ctx context.Context, backup, patterns []string, target string, done *atomic.Int64) error {
	args := slices.Concat([]string{"restore"}, backup, []string{"--no-lock", "--json", "--target=" + target})
	for _, pattern := range patterns {
		args = append(args, "--include="+pattern)
	}
	err := r.restic.Run(ctx, &statusLines{done: done}, args...)
	return errors.Join(err, makeRemovable(target))
}

// makeRemovable undoes the permissions that restic gives to the parents of a snapshot, such as a
// read-only /mnt. The directory above the target limits the access.
func makeRemovable(target string) error {
	return unlessMissing(filepath.WalkDir(target, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		if filepath.Base(filepath.Dir(filepath.Dir(name))) == snapshots.DirName && name != target {
			return fs.SkipDir // kaas has made all that is inside a snapshot
		}
		return os.Chmod(name, 0o770)
	}))
}

// statusLines adds the progress that restic prints as JSON. It ignores other output.
type statusLines struct {
	done     *atomic.Int64
	reported int64
	partial  []byte
}

func (s *statusLines) Write(p []byte) (int, error) {
	for s.partial = append(s.partial, p...); ; {
		line, rest, complete := bytes.Cut(s.partial, []byte("\n"))
		if !complete {
			return len(p), nil
		}
		var status struct {
			Restored int64 `json:"bytes_restored"`
		}
		if json.Unmarshal(line, &status) == nil && status.Restored > s.reported {
			s.done.Add(status.Restored - s.reported)
			s.reported = status.Restored
		}
		s.partial = rest
	}
}
