package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
)

// defaultKeep lets a daily backup finish, and bounds the space that a forgotten snapshot takes.
const defaultKeep = 24 * time.Hour

// addOnlineSnapshotVerbs adds the verbs that talk to a running cluster. Each has its own connection
// flags, because the offline verbs give --data-dir another meaning.
func addOnlineSnapshotVerbs(parent *cobra.Command, p *Process) {
	list := snapshotsListCommand(p)
	defaultVerb(parent, list)
	parent.Flags().AddFlagSet(list.PersistentFlags())
	parent.AddCommand(snapshotsCreateCommand(p), snapshotsDeleteCommand(p))
}

func snapshotName(cmd *cobra.Command, args []string) error {
	if err := oneName("snapshot name")(cmd, args); err != nil {
		return err
	}
	if err := snapshots.CheckName(args[0]); err != nil {
		return usagef("%v", err)
	}
	return nil
}

func snapshotsCreateCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "create NAME", Short: "Create a snapshot of the running cluster, and print its directories",
		Long: `kaas snapshots create captures all topics, offsets, transactions, users and ACLs at one instant.

The snapshot is made of hard links, in .kaas-snapshots/NAME on each volume. Back up all of the printed
directories. Appends wait for 250 ms at most. Until it expires or is deleted, the snapshot keeps
deleted records on the volumes. It lacks soft-deleted topics, and records that are only in remote storage.

The command waits until the snapshot is complete: --timeout limits each request. It needs Alter on the cluster.`,
		Args: snapshotName, ValidArgsFunction: cobra.NoFileCompletions,
	}
	c := newConnection(cmd, p)
	var o adminapi.CreateSnapshot
	var dryRun bool
	cmd.Flags().DurationVar(&o.Keep, "keep", defaultKeep, "delete the snapshot after `TIME`, such as 12h or 7d")
	cmd.Flags().BoolVar(&o.Replace, "replace", false, "replace a snapshot of this name, once the new one is complete")
	cmd.Flags().BoolVar(&o.AllowIncomplete, "allow-incomplete", false, "leave out offline partitions, even if that tears transactions")
	addDryRun(cmd.Flags(), &dryRun)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if o.Keep <= 0 {
			return usagef("--keep %v: want a time above 0, such as 24h", o.Keep)
		}
		if dryRun {
			return changeSnapshot(cmd, c, adminapi.SnapshotChange{Name: args[0], Create: &o, DryRun: true}, false)
		}
		var created adminapi.Snapshot
		err := c.session(func(ctx context.Context, client *admin.Client) (err error) {
			created, err = createSnapshot(ctx, p, client, args[0], o)
			return err
		})
		if err != nil {
			return err
		}
		p.noticeRemoteTopics(cmd, created.RemoteTopics, created.RemoteDeleteDelayMs)
		return printResult(cmd, c, "snapshot", writeCreatedSnapshot, created)
	}
	return cmd
}

func createSnapshot(ctx context.Context, p *Process, client *admin.Client, name string, o adminapi.CreateSnapshot) (adminapi.Snapshot, error) {
	var activity atomic.Pointer[string]
	activity.Store(new("waiting for the active controller"))
	defer showChangingProgress(p.Stderr, func() string { return "snapshot " + name + ": " + *activity.Load() })()
	created, err := client.CreateSnapshot(ctx, name, o, func(text string) { activity.Store(&text) })
	switch {
	case errors.Is(err, context.Canceled):
		return created, fmt.Errorf("interrupted; the cluster goes on creating the snapshot, unless you run kaas snapshots delete %s", name)
	case err != nil:
		return created, fmt.Errorf("snapshot %s: %w", name, err)
	}
	return created, nil
}

// writeCreatedSnapshot prints only the directories, so that a script can pass them on.
func writeCreatedSnapshot(p *page, s adminapi.Snapshot) {
	for _, directory := range s.Directories {
		p.linef("%s", directory)
	}
	warnOfSnapshot(p, s)
}

func warnOfSnapshot(p *page, s adminapi.Snapshot) {
	const named = 10
	if len(s.Missing) > 0 {
		missing := strings.Join(s.Missing[:min(len(s.Missing), named)], ", ")
		if len(s.Missing) > named {
			missing += fmt.Sprintf(" and %d more", len(s.Missing)-named)
		}
		p.warnings = append(p.warnings, fmt.Sprintf("snapshot %s is incomplete: it lacks the partitions %s", s.Name, missing))
	}
	if s.Error != "" {
		p.warnings = append(p.warnings, fmt.Sprintf("snapshot %s cannot be read, and does not expire: %s", s.Name, s.Error))
	}
}

func snapshotsListCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List snapshots, and the time of the last backup (the default)",
		Long: `kaas snapshots list shows the snapshots, the oldest first. It needs Describe on the cluster.

SIZE is that of a copy. EXCLUSIVE counts the files that neither a live partition nor another snapshot
has: deleting the snapshot frees that space.`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
	}
	c := newConnection(cmd, p)
	var query adminapi.SnapshotQuery
	cmd.PersistentFlags().BoolVar(&query.Sizes, "sizes", false, "add the column EXCLUSIVE, which takes a file call for each file")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		var list adminapi.SnapshotList
		err := c.session(func(ctx context.Context, client *admin.Client) (err error) {
			defer showProgress(p.Stderr, cmd.CommandPath()+": the active controller is reading the snapshots")()
			list, err = client.Snapshots(ctx, query)
			return err
		})
		if err != nil {
			return err
		}
		list.Creations = slices.DeleteFunc(list.Creations, func(c adminapi.SnapshotCreation) bool { return c.Activity == "" })
		return printResult(cmd, c, "", writeSnapshotList, list)
	}
	return cmd
}

func writeSnapshotList(p *page, list adminapi.SnapshotList) {
	writeSnapshots(p, list.Snapshots)
	running := list.Backup != nil && !list.Backup.RunningSince.IsZero()
	if len(list.Creations) > 0 || !list.LastBackup.IsZero() || running {
		p.paragraph()
	}
	for _, c := range list.Creations {
		p.linef("Snapshot %s is being created: %s.", c.Name, c.Activity)
	}
	if running {
		p.linef("A backup is running since %s.", cell(list.Backup.RunningSince))
	}
	writeLastBackup(p, list.LastBackup)
}

func writeSnapshots(p *page, all []adminapi.Snapshot) {
	header := "SNAPSHOT CREATED EXPIRES PARTITIONS SIZE"
	if len(all) > 0 && all[0].ExclusiveBytes != nil {
		header += " EXCLUSIVE"
	}
	rows := make([][]any, len(all))
	for i, s := range all {
		if rows[i] = []any{s.Name, s.Created, s.Expires, s.Partitions, display.Bytes(s.Bytes)}; s.ExclusiveBytes != nil {
			rows[i] = append(rows[i], display.Bytes(*s.ExclusiveBytes))
		}
		warnOfSnapshot(p, s)
	}
	p.table(header, rows)
}

func writeLastBackup(p *page, at time.Time) {
	if !at.IsZero() {
		p.linef("Last backup: %s, %v ago", cell(at), max(time.Since(at), 0).Round(time.Second))
	}
}

func snapshotsDeleteCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete a snapshot, or cancel its creation",
		Long: `kaas snapshots delete removes a snapshot from all volumes. It changes no live record, and needs Alter on the cluster.

End a backup of your own with --backed-up, and the --id that kaas snapshots create -o json has printed. The
command then fails if the snapshot has expired or was replaced during the copy. Otherwise the snapshot's
time becomes that of the last backup, which kaas status and a metric show.`,
		Args: snapshotName, ValidArgsFunction: cobra.NoFileCompletions,
	}
	c := newConnection(cmd, p)
	var o adminapi.DeleteSnapshot
	var ifExists, dryRun bool
	cmd.Flags().BoolVar(&o.BackedUp, "backed-up", false, "record that the snapshot has been backed up")
	cmd.Flags().StringVar(&o.ID, "id", "", "fail unless the snapshot has this `ID`")
	cmd.Flags().BoolVar(&ifExists, "if-exists", false, "succeed if there is no such snapshot")
	addDryRun(cmd.Flags(), &dryRun)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if o.BackedUp && ifExists {
			return usagef("--backed-up needs the snapshot, so it cannot go with --if-exists")
		}
		if o.ID == "" && cmd.Flags().Changed("id") {
			return usagef("--id is empty: want the id that kaas snapshots create -o json has printed")
		}
		if o.BackedUp && o.ID == "" {
			p.notice(cmd)("warning: without --id, a backup also counts if the snapshot was replaced during the copy")
		}
		return changeSnapshot(cmd, c, adminapi.SnapshotChange{Name: args[0], Delete: &o, DryRun: dryRun}, ifExists)
	}
	return cmd
}

func changeSnapshot(cmd *cobra.Command, c *connection, request adminapi.SnapshotChange, ifExists bool) error {
	return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
		return []admin.Outcome{client.ChangeSnapshot(ctx, request, ifExists)}, nil
	})
}
