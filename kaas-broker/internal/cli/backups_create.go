package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os/exec"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/backups"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
)

const backupsCreateHelp = `kaas backups create takes a snapshot, verifies it, saves it with restic, and checks the repository.
It then removes the backups that are older than --keep-within and that no other --keep flag keeps.
Without any --keep flag, all backups stay. They also stay while kaas topics restore fetches from one.

Run it as the brokers' user, with all volumes mounted at the brokers' paths. It needs Alter on the cluster.
A COMMAND runs after the snapshot is taken, and can write the files that --include names.

One backup runs at a time. If it fails or is killed, kaas status warns until a backup succeeds.`

// keepPeriods are those of restic's flags --keep-PERIOD.
var keepPeriods = [...]struct{ name, usage string }{
	{"last", "keep the `N` latest backups"},
	{"hourly", "keep the last backup of `N` hours"},
	{"daily", "keep the last backup of `N` days"},
	{"weekly", "keep the last backup of `N` weeks"},
	{"monthly", "keep the last backup of `N` months"},
	{"yearly", "keep the last backup of `N` years"},
}

type backupFlags struct {
	backups.Options

	scrub      verifyFlags
	keep       [len(keepPeriods)]uint16
	dryRun     bool
	keepWithin time.Duration
	readBack   string
}

func backupsCreateCommand(c *connection, series func() (backups.Series, error)) *cobra.Command {
	cmd := &cobra.Command{
		Use: "create [-- COMMAND...]", Short: "Take a snapshot, save it with restic, and remove old backups", Long: backupsCreateHelp,
		Example: "  kaas backups create --keep-daily 7 --keep-weekly 4 --share 10% --rate 50MB",
		Args: func(cmd *cobra.Command, args []string) error {
			if dash := cmd.ArgsLenAtDash(); dash >= 0 {
				args = args[:dash]
			}
			return noArguments(cmd, args)
		},
	}
	var f backupFlags
	flags := cmd.Flags()
	for i, period := range keepPeriods {
		flags.Uint16Var(&f.keep[i], "keep-"+period.name, 0, period.usage)
	}
	flags.DurationVar(&f.keepWithin, "keep-within", 48*time.Hour, "keep all backups of the last `TIME`, rounded up to hours")
	flags.StringVar(&f.readBack, "read-back", "256MiB", "read a random sample of `BYTES` from the repository to find damage; 0 checks only its structure")
	flags.StringVar(&f.scrub.share, "share", "", "first read this `PERCENT` of the records to find damage, such as 10%, and the next part next time")
	flags.StringVar(&f.scrub.rate, "rate", "", "read those records at no more than `BYTES` a second, such as 50MB")
	flags.StringVar(&f.Snapshot, "snapshot", "backup", "the `NAME` of the snapshot, which is part of the saved paths")
	flags.DurationVar(&f.TimeLimit, "time-limit", defaultKeep, "fail if the whole backup takes longer than `TIME`")
	flags.StringArrayVar(&f.Include, "include", nil, "also save this `PATH`, which must exist; may be repeated")
	flags.BoolVar(&f.dryRun, "dry-run", false, "only check that this cluster may back up to the repository")
	cmd.RunE = func(cmd *cobra.Command, command []string) error {
		o, err := f.options(cmd, c.process, command)
		if err != nil {
			return err
		}
		if o.Series, err = series(); err != nil {
			return err
		}
		if f.dryRun {
			return checkBackup(cmd, c, o)
		}
		var result backups.Result
		err = c.session(func(ctx context.Context, client *admin.Client) (err error) {
			result, err = backups.Create(ctx, client, o)
			return err
		})
		if err != nil {
			for _, warning := range result.Warnings {
				o.Restic.Warn(warning)
			}
			return err
		}
		return printResult(cmd, c, "backup", writeBackup, result)
	}
	return cmd
}

func checkBackup(cmd *cobra.Command, c *connection, o backups.Options) error {
	var outcome admin.Outcome
	err := c.session(func(ctx context.Context, client *admin.Client) (err error) {
		outcome, err = backups.Check(ctx, client, o)
		return err
	})
	if err != nil {
		return err
	}
	return printResult(cmd, c, "results", writeOutcomes, []admin.Outcome{outcome})
}

func (f *backupFlags) options(cmd *cobra.Command, p *Process, command []string) (backups.Options, error) {
	o := f.Options
	share, meter, err := f.scrub.parse(cmd)
	if err != nil {
		return o, err
	}
	if err := snapshots.CheckName(o.Snapshot); err != nil {
		return o, usagef("--snapshot: %v", err)
	}
	if o.TimeLimit <= 0 {
		return o, usagef("--time-limit %v: want a time above 0, such as 24h", o.TimeLimit)
	}
	if o.ReadBack = parseRate(f.readBack); o.ReadBack < 1 && f.readBack != "0" {
		return o, usagef("--read-back %s: want a size such as 1GiB, or 0", f.readBack)
	}
	if f.keepWithin < 0 {
		return o, usagef("--keep-within %v: want a time such as 48h, or 0", f.keepWithin)
	}
	o.Keep = f.retention(cmd)
	o.Progress = func(activity string) func() { return showProgress(p.Stderr, cmd.CommandPath()+": "+activity) }
	o.Verify = func(ctx context.Context, taken adminapi.Snapshot, scrub bool) error {
		if !scrub {
			return p.checkSnapshotFiles(ctx, taken)
		}
		logging := *p
		logging.Stdout = p.Stderr // standard output has only the result
		err := logging.verifyDirs(ctx, cmd, taken.Directories, taken.ID, share, meter)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			return fmt.Errorf("%w; mount all volumes at the brokers' paths, and run as their user", err)
		}
		return err
	}
	if len(command) > 0 {
		o.Prepare = func(ctx context.Context) error {
			child := exec.CommandContext(ctx, command[0], command[1:]...)
			child.Env, child.Stdout, child.Stderr, child.WaitDelay = p.Environ, p.Stderr, p.Stderr, time.Second
			if err := child.Run(); err != nil {
				return fmt.Errorf("%s: %w", command[0], err)
			}
			return nil
		}
	}
	return o, nil
}

// checkSnapshotFiles compares a snapshot's files with its inventory, and prints nothing.
func (p *Process) checkSnapshotFiles(ctx context.Context, taken adminapi.Snapshot) error {
	dirs, closeAll, err := p.openSnapshotDirs(taken.Directories)
	if err != nil {
		return err
	}
	defer closeAll()
	snapshot, err := snapshots.Open(dirs)
	if err != nil {
		return err
	}
	findings, err := snapshot.Verify(ctx, nil, new(snapshots.Meter))
	if len(findings) > 0 {
		return fmt.Errorf("the snapshot was damaged during the backup: %s", findings[0])
	}
	return err
}

// retention returns restic's flags. Without --keep-within, a backup after a mistake would replace
// the same day's backup from before it.
func (f *backupFlags) retention(cmd *cobra.Command) (keep []string) {
	for i, count := range f.keep {
		if count > 0 {
			keep = append(keep, fmt.Sprintf("--keep-%s=%d", keepPeriods[i].name, count))
		}
	}
	if f.keepWithin > 0 && (len(keep) > 0 || cmd.Flags().Changed("keep-within")) {
		keep = append(keep, fmt.Sprintf("--keep-within=%.0fh", math.Ceil(f.keepWithin.Hours())))
	}
	return keep
}

func writeBackup(p *page, r backups.Result) {
	p.linef("Saved backup %.8s of host %s: %s, %s.", r.ID, r.Host, counted(r.Snapshot.Partitions, "partition"), display.Bytes(r.Snapshot.Bytes))
	p.linef("Kept %s, and removed %d.", counted(r.Kept, "backup"), r.Removed)
	p.warnings = append(p.warnings, r.Warnings...)
}
