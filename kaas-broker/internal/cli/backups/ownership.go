package backups

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

// The tags of a backup. Those of v0.0.6, and those that users make with restic, have none.
const (
	clusterTag  = "kaas-cluster="
	snapshotTag = "kaas-snapshot="
)

// Series is the backups of one host in restic's repository.
type Series struct {
	Restic restic.Client
	Host   string
}

// Adopt makes the newest backup of a series the cluster's own. Without force, the cluster must have that
// backup's id, and some of its topics. The outcome is Unchanged if the series is empty or the
// cluster owns it already.
func Adopt(ctx context.Context, cluster *admin.Client, s Series, force, dryRun bool) (admin.Outcome, error) {
	outcome := admin.Outcome{Name: "backups of host " + s.Host, Action: admin.Unchanged}
	state, last, err := cluster.Backups(ctx)
	if err != nil {
		return outcome, err
	}
	newest, exists, err := s.newest(ctx)
	if err == nil && !exists {
		outcome.Warnings = []string{fmt.Sprintf("the repository has no backup of host %s; check --host and RESTIC_REPOSITORY", s.Host)}
	}
	if !exists || slices.Contains(state.Own, ownerKey(newest)) {
		return outcome, err
	}
	name, err := s.name(ctx)
	if err != nil {
		return outcome, err
	}
	if !force {
		switch id, err := s.clusterOf(ctx, newest); {
		case err != nil:
			return outcome, fmt.Errorf("%w; --force adopts it all the same", err)
		case id != state.ClusterID:
			return outcome, fmt.Errorf("%s is of cluster %s, and this is cluster %s; use another --host, or add --force "+
				"to let this cluster's backups replace those", s.describe(newest), id, state.ClusterID)
		case historyOf(state, last, name) == unrelated:
			return outcome, errors.New(s.describe(newest) + notRestored + "Otherwise add --force to let this cluster's backups replace those")
		}
		if err := s.checkRecords(ctx, cluster, newest); err != nil {
			return outcome, err
		}
	}
	outcome.Action, outcome.Changes = admin.Adopted, []admin.Change{{Key: "newest backup", To: new(label(newest))}}
	if dryRun {
		return outcome, nil
	}
	change := adminapi.BackupChange{Step: adminapi.BackupAdopt, Series: name, Own: []string{ownerKey(newest)}}
	if strings.HasPrefix(state.Failure, s.subject()) && strings.Contains(state.Failure, runAdopt) {
		change.Failure = "it was refused. The cluster has adopted the backups since, so run the backup again"
	}
	err = cluster.ChangeBackup(ctx, change)
	outcome.Done = err == nil
	return outcome, err
}

// history is what links a cluster to a series whose newest backup has its id, but is not its own.
type history int

const (
	unrelated history = iota // such as an empty cluster with a fixed id
	repaired                 // since it has last owned the series
	displaced                // it has owned the series, and another copy has continued it
)

func historyOf(state adminapi.BackupState, last time.Time, series string) history {
	switch {
	case slices.Contains(state.Series, series):
		return displaced
	case state.Repaired:
		return repaired
	case len(state.Series) == 0 && !last.IsZero(): // v0.0.6 stores no series
		return displaced
	default:
		return unrelated
	}
}

const (
	runAdopt    = "run kaas backups adopt"
	notRestored = " has this cluster's id, but nothing shows that this cluster has made it, or was restored or repaired. " +
		"If the data was lost, restore that backup. "
)

// refusalError means that the series belongs to another cluster.
type refusalError string

func (r refusalError) Error() string { return string(r) }

// checkOwner returns a refusalError unless the newest backup is the cluster's own. A cluster that has made
// backups also owns the untagged ones with its id, so that existing repositories continue.
func (r *run) checkOwner(ctx context.Context, newest restic.Backup) error {
	if slices.Contains(r.state.Own, ownerKey(newest)) {
		return nil
	}
	id, err := r.clusterOf(ctx, newest)
	switch past := historyOf(r.state, r.last, r.series); {
	case err != nil:
		return err
	case id != r.state.ClusterID:
		return refusalError(fmt.Sprintf("%s is of cluster %s, and this is cluster %s. If the data was lost, restore that backup. "+
			"Otherwise choose another host, or %s --force", r.describe(newest), id, r.state.ClusterID, runAdopt))
	case tag(newest, snapshotTag) == "" && !r.last.IsZero():
		return r.checkRecords(ctx, r.cluster, newest)
	case past == displaced:
		return refusalError(r.describe(newest) + " was made by another copy of this cluster, such as a drill that has adopted the backups, " +
			"or this cluster's files were put back. If this is the cluster in use, stop the backups of any other copy, and " + runAdopt)
	case past == repaired:
		return refusalError(r.describe(newest) + " was made before this cluster was restored or repaired, or by another copy of it. " +
			"If no other copy is in use, " + runAdopt)
	default:
		return refusalError(r.describe(newest) + notRestored + "If this cluster has the records, " + runAdopt + " --force")
	}
}

// ownerKey identifies a backup in the cluster's backup state. The snapshot's id is known before restic
// starts, so a run that is killed still owns what it has saved.
func ownerKey(b restic.Backup) string { return cmp.Or(tag(b, snapshotTag), b.ID) }

func tag(b restic.Backup, prefix string) string {
	for _, t := range b.Tags {
		if value, found := strings.CutPrefix(t, prefix); found {
			return value
		}
	}
	return ""
}

// clusterOf reads the cluster id from a backup's tag, or else from its inventory.
func (s Series) clusterOf(ctx context.Context, b restic.Backup) (string, error) {
	if id := tag(b, clusterTag); id != "" {
		return id, nil
	}
	var failure error
	for _, dir := range b.Paths {
		var inventory struct{ ClusterID string }
		err := s.readJSON(ctx, &inventory, "dump", "--no-lock", b.ID, path.Join(dir, "inventory.json"))
		if err == nil && inventory.ClusterID != "" {
			return inventory.ClusterID, nil
		}
		failure = cmp.Or(failure, err)
	}
	return "", fmt.Errorf("cannot tell which cluster has made %s: %w", s.describe(b), cmp.Or(failure, errors.New("it has no inventory")))
}

// name tells this series from others to which the cluster backs up.
func (s Series) name(ctx context.Context) (string, error) {
	var repository struct{ ID string }
	err := s.readJSON(ctx, &repository, "cat", "--no-lock", "config")
	return repository.ID + "/" + s.Host, err
}

func (s Series) readJSON(ctx context.Context, into any, args ...string) error {
	var output bytes.Buffer
	if err := s.Restic.Run(ctx, &output, append(args, "--quiet")...); err != nil {
		return err
	}
	if err := json.Unmarshal(output.Bytes(), into); err != nil {
		return fmt.Errorf("read the output of restic %s: %w", args[0], err)
	}
	return nil
}

func (s Series) newest(ctx context.Context) (_ restic.Backup, exists bool, _ error) {
	all, err := s.Restic.Backups(ctx, s.Host)
	if len(all) == 0 {
		return restic.Backup{}, false, err
	}
	return all[len(all)-1], true, nil
}

// subject begins every refusal.
func (s Series) subject() string { return "the newest backup of host " + s.Host + " " }

func (s Series) describe(newest restic.Backup) string { return s.subject() + "(" + label(newest) + ")" }

func label(b restic.Backup) string { return b.ShortID() + " of " + b.Time.UTC().Format(time.RFC3339) }
