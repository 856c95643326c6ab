package operations

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const snapshotsDir = ".kaas-snapshots"

// walk visits what is below a directory, down to a depth. It skips what a broker removes meanwhile.
func walk(fsys vfs.FS, root string, depth int, visit func(name string, entry vfs.Entry)) {
	dir, err := fsys.OpenDir(root)
	if err != nil {
		return
	}
	defer dir.Close()
	entries, _ := dir.List()
	for _, entry := range entries {
		if visit(path.Join(root, entry.Name), entry); entry.IsDir && depth > 1 {
			walk(fsys, path.Join(root, entry.Name), depth-1, visit)
		}
	}
}

const anyDepth = 100

func (w *world) inDir(fsys vfs.FS, name string, do func(dir vfs.Dir, base string) error) {
	dir, err := fsys.OpenDir(path.Dir(name))
	must.Succeed(w.t, err)
	defer dir.Close()
	must.Succeed(w.t, do(dir, path.Base(name)))
}

// remove removes some entries of a directory, with all that is below them.
func (w *world) remove(fsys vfs.FS, root string, chosen func(name string) bool) {
	var removals []func()
	walk(fsys, root, anyDepth, func(name string, entry vfs.Entry) {
		remove := map[bool]func(vfs.Dir, string) error{false: vfs.Dir.Remove, true: vfs.Dir.Rmdir}[entry.IsDir]
		if top, _, _ := strings.Cut(strings.TrimPrefix(name, root+"/"), "/"); chosen(top) {
			removals = append(removals, func() { w.inDir(fsys, name, remove) })
		}
	})
	for _, remove := range slices.Backward(removals) {
		remove()
	}
}

func everything(string) bool { return true }

// copySnapshot makes /backup/NAME/VOLUME, as a backup tool would.
func (w *world) copySnapshot(snapshot, name string) {
	backups := w.machine["/backup"]
	w.remove(backups, name, everything)
	for _, volume := range w.here.volumes {
		from, root := w.here.Volume(volume).Direct, path.Join(snapshotsDir, snapshot)
		must.Succeed(w.t, backups.MkdirAll(path.Join(name, volume)))
		walk(from, root, anyDepth, func(file string, entry vfs.Entry) {
			target := path.Join(name, volume, strings.TrimPrefix(file, root))
			if entry.IsDir {
				must.Succeed(w.t, backups.MkdirAll(target))
				return
			}
			var data []byte
			w.inDir(from, file, func(dir vfs.Dir, base string) (err error) { data, err = vfs.ReadFile(dir, base, 1<<26); return err })
			w.inDir(backups, target, func(dir vfs.Dir, base string) error { return vfs.WriteFileAtomic(dir, base, data) })
		})
	}
}

func (w *world) hasUsedRemoteStore() (used bool) {
	walk(w.objects, ".", 3, func(name string, _ vfs.Entry) { used = used || strings.Contains(name, "/__cluster/") })
	return used
}

var foreignPrefix = regexp.MustCompile(`delete the prefix (\S+)/ there`)

// removeForeignObjects follows the advice of a restore about topics that its snapshot lacks. The
// restore keeps their objects, because it cannot know whether they are wanted.
func (w *world) removeForeignObjects(output string) {
	for _, match := range foreignPrefix.FindAllStringSubmatch(output, -1) {
		w.remove(w.objects, match[1], everything)
	}
}

// stored is for model.View.
func (w *world) stored() map[string]string {
	found := map[string]string{}
	for _, volume := range w.here.volumes {
		walk(w.here.Volume(volume).Direct, ".", 2, func(name string, entry vfs.Entry) {
			if id, err := uuid.Parse(entry.Name); err == nil {
				found[admin.FormatTopicID(id)] = volume + "/" + name
			} else if path.Dir(name) == snapshotsDir && entry.IsDir {
				found[entry.Name] = volume + "/" + name
			}
		})
	}
	delete(found, w.here.offsetsTopicID)
	return found
}

var (
	legalName = regexp.MustCompile(`^[a-zA-Z0-9._][a-zA-Z0-9._-]{0,248}$`)
	// growing matches what a cluster in use replaces or adds to, and what the manual lists as lasting.
	growing = regexp.MustCompile(`(__cluster\.journal|__coordinator/\d+|signs|incarnations|epoch_floor|producer_ids|log_ends|remote_owner|\.kaas-trials|\.kaas-locks)/.*`)
	lasting = regexp.MustCompile(`/(\.kaas-(snapshots|restore|clock|trials|locks|latency\.\d+)|\.scrub\.json|backup\.json|log_ends|remote_owner|__cluster\.journal)$|\.saved$`)
	digits  = regexp.MustCompile(`\b[0-9a-f]+\b`)
)

// listing returns the paths on the volumes and in the remote store, without the parts that vary.
func (w *world) listing() map[string]bool {
	paths := map[string]bool{}
	for _, volume := range w.here.volumes {
		walk(w.here.Volume(volume).Direct, ".", anyDepth, func(name string, _ vfs.Entry) {
			if name = volume + "/" + growing.ReplaceAllString(name, "$1"); !lasting.MatchString(name) && !isOfOffsetsTopic(name) {
				paths[digits.ReplaceAllString(name, "N")] = true
			}
		})
	}
	walk(w.objects, ".", anyDepth, func(name string, entry vfs.Entry) {
		if parts := strings.Split(name, "/"); !entry.IsDir && len(parts) > 1 && parts[1] != "__cluster" {
			paths["remote/"+name] = true
		}
	})
	return paths
}

// namesOnVolumes returns the names of kaas's own files that a topic could have too.
func (w *world) namesOnVolumes() []string {
	names := map[string]bool{snapshotsDir: true}
	for _, volume := range w.here.volumes {
		walk(w.here.Volume(volume).Direct, ".", 3, func(name string, entry vfs.Entry) {
			if top, _, _ := strings.Cut(name, "/"); w.model.Here.Topics[top] == nil && (top == snapshotsDir || strings.Count(name, "/") < 2) {
				names[entry.Name] = true
			}
		})
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool {
		return !legalName.MatchString(name) || uuid.Validate(name) == nil || w.model.Here.Topics[name] != nil ||
			isOfOffsetsTopic(name) // that is a topic, which the model does not know
	})
}

// checkEmpty allows for a purge of the remote store that has begun too early, and backs off.
func (w *world) checkEmpty() error {
	for began := time.Now(); ; w.wait(5 * time.Second) {
		left := w.listing()
		if maps.DeleteFunc(left, func(name string, _ bool) bool { return w.empty[name] }); len(left) == 0 {
			return nil
		}
		limit := 4 * time.Minute
		if len(left) == 1 && strings.Contains(keys(left)[0], "/.reserved.") {
			limit += time.Hour // an unused topic id is kept that long, for late uploads
		}
		if time.Since(began) > limit {
			return &failure{model.RuleDeadline, "leftovers", fmt.Sprint("an empty cluster does not have ", keys(left))}
		}
	}
}
