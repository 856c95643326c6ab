package operations

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

var pushSteps = []step{
	{"mirror", 3, "kaas mirror push --target-config --dry-run", once, always("admin: kaas mirror push --target-config=new")},
}

// push copies the cluster to a new one, which has no retention or compaction and is then stopped.
func (w *world) push(ctx context.Context, l model.Line, dryRun bool) outcome {
	target := newSite(w.t, testcluster.Options{Seed: 1 << 32, Brokers: 1, Beside: cmp.Or(w.source, w.here).Cluster, Settings: slices.Concat(
		commonSettings, []string{"log.retention.check.interval.ms=2000000000", "log.cleaner.enable=false"})})
	target.Revive()
	defer func() {
		target.hangUp()
		_ = target.Process(1).Stop() // the cluster reports an error
	}()
	must.Succeed(w.t, target.Process(1).AwaitOpen(ctx))
	file := filepath.Join(w.t.TempDir(), "target.properties")
	must.Succeed(w.t, os.WriteFile(file, []byte("bootstrap.servers="+target.Process(1).Address()), 0o600))

	args, _ := w.command(l, dryRun)
	args[slices.Index(args, "--target-config=new")] = "--target-config=" + file
	args = append(args, "--exclude-topics=") // the default leaves out names that begin with __
	args = append(args, "--accept-gaps=.*")  // the command cannot know that this target keeps expired records
	before := w.view(w.here)
	o := w.run(ctx, w.here, l.Actor, "", args...)
	switch copied := w.view(target); {
	case o.err != nil:
	case !dryRun:
		if err := checkPushed(before, w.view(w.here), copied); err != nil {
			o.err = &failure{"copy", "target", err.Error()}
		}
	case len(copied.Topics)+len(copied.Groups) > 0:
		o.err = &failure{"dry-run", "target", "it was written to:\n" + o.output}
	}
	return o
}

func (w *world) view(s *site) *model.View {
	view, err := s.awaitView()
	must.Succeed(w.t, err)
	return view
}

// checkPushed allows for what has expired between the two views of the pushed cluster, and for
// records that the end of a transaction has made readable meanwhile.
func checkPushed(before, after, copied *model.View) error {
	for name, t := range after.Topics {
		if copied.Topics[name] == nil || len(copied.Topics[name].Partitions) != len(t.Partitions) {
			return fmt.Errorf("the target lacks %s or one of its partitions", name)
		}
		for i, p := range t.Partitions {
			was, got := before.Topics[name].Partitions[i], copied.Topics[name].Partitions[i]
			readable := slices.Concat(was.Committed, p.Committed)
			if !isSubset(p.Committed, got.Committed) || !isSubset(got.Committed, readable) || got.End != p.End {
				return fmt.Errorf("%s/%d has %v and ends at %d; on the target, %v and %d", name, i, p.Committed, p.End, got.Committed, got.End)
			}
			for group, at := range p.Positions {
				if there, found := got.Positions[group]; at == was.Positions[group] && (!found || there != min(at, p.End)) {
					return fmt.Errorf("%s is at %d of %s/%d; the target has %v", group, at, name, i, got.Positions)
				}
			}
		}
	}
	return nil
}

func isSubset(some, all []model.Record) bool {
	return !slices.ContainsFunc(some, func(r model.Record) bool { return !slices.Contains(all, r) })
}
