package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// maxReservations is how many topic ids one tiered topic may use up.
const maxReservations = 5

// Topic names a topic of the backup, and the name that it gets.
type Topic struct{ Source, Target string }

// Options describe one restore.
type Options struct {
	Topics []Topic
	// Volumes maps volumes of the backup to those of the cluster. Others keep their names.
	Volumes map[string]string
	// GroupsOnly creates no topic, and sets only the offsets that groups lack.
	Groups, GroupsOnly bool
	// AllowGaps starts a partition after its missing remote records.
	AllowGaps, DryRun bool

	// Open opens the cluster's volumes.
	Open stores.Opener
	// OpenStore opens the cluster's remote store, or is nil. shared gives new files to the group.
	OpenStore func(ctx context.Context, shared bool) (remote.Store, error)
	// ShareFiles lets this process create files with access for the group.
	ShareFiles func()
	// Report prints a line when a step begins. Progress shows a step's state until stop is called.
	Report   func(line string)
	Progress func(state func() string) (stop func())
}

// Backup is where the files come from.
type Backup interface {
	// Index has the files of snapshots.IndexPatterns, and the manifests of the chosen topics.
	Index() *snapshots.Snapshot
	// fetch stores the files that part has on some of its volumes below the target's
	// snapshots.FetchPath. It returns each volume's directory relative to that, and adds the bytes
	// to done.
	fetch(ctx context.Context, part *snapshots.Snapshot, volumes []string, to *target, done *atomic.Int64) ([]string, error)
}

type restore struct {
	Options

	client *admin.Client
	backup Backup
	name   string // of the import
	topics []*topic
	// part has the partitions to fetch. places has the cluster's volume for each of the backup's,
	// which is empty for the volume of the cluster directory.
	part    *snapshots.Snapshot
	places  map[string]string
	request adminapi.NewImport
	targets []*target // the first holds the cluster directory
}

// Run restores the topics. It returns an outcome for each topic and each of its groups. After an
// error, only the topics of those outcomes are known to exist.
func Run(ctx context.Context, client *admin.Client, backup Backup, o Options) (outcomes []admin.Outcome, err error) {
	r := &restore{Options: o, client: client, backup: backup, name: snapshots.NewImportName()}
	stop := r.Progress(func() string { return "checking the topics" })
	err = r.plan(ctx)
	stop()
	if err != nil {
		return nil, err
	}
	if r.DryRun {
		return r.describePlan(ctx), nil
	}
	defer func() {
		// The client's timeout bounds it. A second signal ends the process.
		if failure := client.DeleteImport(context.WithoutCancel(ctx), r.name); failure != nil {
			r.Report(fmt.Sprintf("warning: the fetched files take space until they expire, or until you run kaas snapshots delete %s: %v", r.name, failure))
		}
	}()
	defer r.closeTargets()
	if err := r.createImport(ctx); err != nil {
		return nil, err
	}
	if err := r.whileImportExists(ctx, r.fill); err != nil {
		return nil, err
	}
	for _, t := range r.topics {
		made, err := r.restoreTopic(ctx, t)
		switch {
		case err != nil && ctx.Err() != nil:
			return outcomes, fmt.Errorf("interrupted; the cluster may still create the topic %s", t.Target)
		case err != nil:
			made = []admin.Outcome{{Name: t.Target, Action: admin.Restored, Error: err.Error()}}
		}
		if outcomes = append(outcomes, made...); ctx.Err() != nil && t != r.topics[len(r.topics)-1] {
			return outcomes, fmt.Errorf("interrupted; the topics after %s are not restored", t.Target)
		}
	}
	return outcomes, nil
}

func (r *restore) describePlan(ctx context.Context) (outcomes []admin.Outcome) {
	for _, t := range r.topics {
		o := admin.Outcome{Name: t.Target, Action: admin.Restored}
		if r.GroupsOnly {
			o = admin.Outcome{Name: "the groups of " + t.Target, Action: admin.Altered}
		} else {
			o.Warnings = r.client.NamesakeWarnings(ctx, t.Target)
		}
		outcomes = append(outcomes, r.describe(t, o))
	}
	return outcomes
}

// describe adds what the topic gets from the backup.
func (r *restore) describe(t *topic, o admin.Outcome) admin.Outcome {
	add := func(key, value string) { o.Changes = append(o.Changes, admin.Change{Key: key, To: &value}) }
	add("from", t.Source+" in "+r.part.Inventory.Label())
	if r.GroupsOnly {
		return o
	}
	add("size", display.Bytes(sizeOf(t.partitions)))
	if bytes := t.remote.bytes(); bytes > 0 {
		add("remote size", display.Bytes(bytes))
	}
	o.Warnings = slices.Concat(t.remote.describeGaps(t.Target), o.Warnings)
	return o
}

func (r *restore) restoreTopic(ctx context.Context, t *topic) (outcomes []admin.Outcome, err error) {
	if r.GroupsOnly {
		err = r.showing(t.Target, func(progress func(string)) (err error) {
			outcomes, err = r.client.RestoreGroups(ctx, r.cloneRequest(t), progress)
			return err
		})
		return outcomes, err
	}
	for attempt := 1; ; attempt++ {
		request := r.cloneRequest(t)
		if t.remote.needed() {
			if err := r.whileImportExists(ctx, func(ctx context.Context) error { return r.copyRemote(ctx, t, request.Import) }); err != nil {
				return nil, err
			}
		}
		request.Import.Starts = t.remote.starts()
		err := r.showing(t.Target, func(progress func(string)) (err error) {
			outcomes, err = r.client.RestoreImported(ctx, request, progress)
			return err
		})
		switch {
		case err == nil:
			outcomes[0] = r.describe(t, outcomes[0])
			return outcomes, nil
		case !errors.Is(err, kerr.DuplicateResource):
			return nil, err
		case attempt == maxReservations:
			return nil, fmt.Errorf("%d attempts have failed; the active controller's log says why", attempt)
		}
		r.Report(fmt.Sprintf("an attempt to create %s has failed, so it gets another topic id", t.Target))
	}
}

func (r *restore) cloneRequest(t *topic) adminapi.CloneTopic {
	return adminapi.CloneTopic{
		Source: t.Source, Target: t.Target, Snapshot: r.name, Groups: r.Groups || r.GroupsOnly,
		Import: &adminapi.ImportedTopic{Config: t.config, GroupsOnly: r.GroupsOnly},
	}
}

// showing displays what work reports of the active controller.
func (r *restore) showing(subject string, work func(progress func(string)) error) error {
	var activity atomic.Pointer[string]
	defer r.Progress(func() string {
		return subject + ": " + *cmp.Or(activity.Load(), new("waiting for the active controller"))
	})()
	return work(func(text string) { activity.Store(&text) })
}
