package operations

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// repository is that of world.restic.
type repository struct {
	backups    []savedBackup // the oldest first
	runs, last int           // the number of runs of restic backup, and the last id
}

type savedBackup struct {
	restic.Backup
	name string // in scripts, and below /backup
}

// restic stands in for the program, which cannot read volumes in memory.
func (w *world) restic(_ context.Context, run restic.Invocation) (_ int, err error) {
	var l model.Line
	for _, arg := range run.Args[1:] {
		if flag, is := strings.CutPrefix(arg, "--"); is {
			l.Flags = append(l.Flags, flag)
		} else {
			l.Args = append(l.Args, arg)
		}
	}
	r := &w.repository
	named := func(b savedBackup) bool { return slices.Contains(l.Args, b.ID) }
	switch run.Args[0] {
	case "cat":
		_, err = io.WriteString(run.Stdout, `{"id": "repository"}`)
	case "snapshots":
		err = json.NewEncoder(run.Stdout).Encode(r.ofHost(l.Value("host")))
	case "backup":
		r.runs++
		w.copySnapshot(path.Base(l.Args[0]), model.BackupName(r.runs))
		r.add(savedBackup{restic.Backup{Time: time.Now(), Tags: l.Values("tag"), Paths: l.Args}, model.BackupName(r.runs)}, l.Value("host"))
	case "rewrite":
		r.add(r.backups[slices.IndexFunc(r.backups, named)], l.Value("new-host"))
	case "ls":
		w.listBackup(r.backups[slices.IndexFunc(r.backups, named)], run.Stdout)
	case "forget":
		if len(l.Args) == 0 {
			for _, b := range r.expired(l) {
				l.Args = append(l.Args, b.ID)
				w.remove(w.machine["/backup"], b.name, everything)
			}
		}
		r.backups = slices.DeleteFunc(r.backups, named)
	}
	return 0, err
}

// checkBackupProblem requires that the status shows a refused backup, and not a successful one.
func (w *world) checkBackupProblem(l model.Line, o outcome) error {
	refused := strings.Contains(o.output, "refused, because")
	if l.Verb != "kaas backups create" || len(l.Fault) > 0 || o.err != nil && !refused {
		return nil
	}
	return w.await(func(here, _ *model.View) *failure {
		if shown := here.Problems["BackupFailed"]; (shown != "") != refused {
			return &failure{model.RuleProblems, "problem BackupFailed", fmt.Sprintf("it is %q after:\n%s", shown, o.output)}
		}
		return nil
	})
}

func (w *world) listBackup(b savedBackup, to io.Writer) {
	backups := w.machine["/backup"]
	for _, volume := range w.here.volumes {
		root, original := path.Join(b.name, volume), path.Join(w.here.Volume(volume).Path, snapshotsDir, path.Base(b.Paths[0]))
		walk(backups, root, anyDepth, func(name string, entry vfs.Entry) {
			w.inDir(backups, name, func(dir vfs.Dir, base string) (err error) { entry, err = dir.Stat(base); return err })
			must.Succeed(w.t, json.NewEncoder(to).Encode(map[string]any{"path": original + strings.TrimPrefix(name, root), "size": entry.Size}))
		})
	}
}

func (r *repository) add(b savedBackup, host string) {
	r.last++
	b.ID, b.Host = fmt.Sprintf("%064d", r.last), host
	r.backups = append(r.backups, b)
}

func (r *repository) ofHost(host string) []savedBackup {
	return slices.DeleteFunc(slices.Clone(r.backups), func(b savedBackup) bool { return host != "" && b.Host != host })
}

// expired applies restic's --keep-daily, and its --keep-within, which counts from the newest
// backup.
func (r *repository) expired(policy model.Line) (expired []savedBackup) {
	all, keptDay := r.ofHost(policy.Value("host")), ""
	days, _ := strconv.Atoi(policy.Value("keep-daily"))
	for _, b := range slices.Backward(all) {
		if date := b.Time.Format(time.DateOnly); days > 0 && date != keptDay {
			days, keptDay = days-1, date
		} else if all[len(all)-1].Time.Sub(b.Time) >= model.Duration(policy.Value("keep-within")) {
			expired = append(expired, b)
		}
	}
	return expired
}

// names is for model.View.
func (r *repository) names() map[string]bool {
	names := map[string]bool{}
	for _, b := range r.ofHost("kaas") {
		names[b.name] = true
	}
	return names
}
