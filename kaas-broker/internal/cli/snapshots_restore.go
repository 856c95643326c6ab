package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/restore"
)

const snapshotsRestoreHelp = `kaas snapshots restore makes the directories of a whole cluster from a snapshot, or from a copy of one.
Name the snapshot's directory on each volume. Run it as the brokers' user. It takes the brokers'
flags, variables and configuration file, whose directories must be empty but for .kaas-snapshots.

It verifies the snapshot, links or copies its files, and ends the transactions that were open. It turns
retention and compaction off until you confirm them. No broker starts before it has finished. After a
failure, run it again.

A cluster with tiered storage needs one of the three remote flags, as for kaas repair-volumes.`

const (
	skipRecordsFlag = "--skip-records"
	allowDamageFlag = "--allow-damage"
	newIDFlag       = "--new-cluster-id"
	clusterOnlyFlag = "--cluster-dir-only"
)

func snapshotsRestoreCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore DIR... --data-dir DIR [--cluster-dir DIR] [--log-dirs VOLUMES]",
		Short: "Restore a whole cluster into empty directories", Long: snapshotsRestoreHelp,
		Example: `  kaas snapshots restore /mnt/kaas/.kaas-snapshots/nightly --data-dir /mnt/kaas
  kaas snapshots restore copy/kaas copy/bulk --data-dir /mnt/kaas --log-dirs bulk=/mnt/bulk`,
		DisableFlagParsing: true, // they are the broker's
		RunE: func(cmd *cobra.Command, args []string) error {
			o, paths, args, err := cutRestoreOptions(args)
			if err != nil {
				return err
			}
			c, log, err := p.loadBroker(args)
			switch {
			case errors.Is(err, config.ErrHelp):
				return cmd.Help()
			case err != nil:
				return usageError{err}
			case len(paths) == 0 || slices.Contains(paths, ""):
				return usagef("which snapshot? Name its directory on each volume")
			case len(o.LostVolumes) > 0 && !o.ClusterDirOnly:
				return usagef("%s needs %s", lostVolumeFlag, clusterOnlyFlag)
			case c.DataDir == "":
				return usagef("name the new data directory with --data-dir")
			}
			o.Stores = stores.Options{Config: c, Logger: log, OpenFS: p.OpenFS, Mounts: p.Mounts}
			o.Report = func(line string) { fmt.Fprintln(p.Stdout, printable.Text(line)) }
			var losses []string
			o.Loss = func(line string) { losses = append(losses, line) }
			defer func() { p.warn(cmd, losses) }()
			o.Progress = func(state func() string) func() { return p.showState(cmd, state) }
			ctx, stop := p.interruptible()
			defer stop()
			if err := p.restoreSnapshot(ctx, o, paths); err != nil {
				return p.explainRestore(cmd, err)
			}
			return nil
		},
	}
	// For help and completion only: RunE parses them.
	cmd.Flags().Bool(skipRecordsFlag[2:], false, "do not read the records to verify them; check only the lengths of segments")
	cmd.Flags().Bool(allowDamageFlag[2:], false, "restore what is left of damaged partitions, for kaas repair-partition")
	cmd.Flags().Bool(newIDFlag[2:], false, "give the restored cluster its own id and keys, so that the original can mirror topics from it")
	cmd.Flags().Bool(clusterOnlyFlag[2:], false, "restore only a lost cluster directory, and keep the topics and records that the volumes have")
	cmd.Flags().StringArray(lostVolumeFlag[2:], nil, "with "+clusterOnlyFlag+": give up the lost volume `NAME`, as kaas repair-volumes does")
	describeRemoteRepair(cmd)
	return cmd
}

// cutRestoreOptions separates this command's own flags and arguments from the flags of the broker.
func cutRestoreOptions(args []string) (o restore.Options, paths, rest []string, err error) {
	if o.Remote.Mode, args, err = cutRemoteRepair(args); err != nil {
		return o, nil, nil, usageError{err}
	}
	if o.LostVolumes, args, err = cutLostVolumes(args); err != nil {
		return o, nil, nil, err
	}
	paths, rest, err = cutDirectories(args, map[string]*bool{
		skipRecordsFlag: &o.SkipRecords, allowDamageFlag: &o.AllowDamage, newIDFlag: &o.NewClusterID, clusterOnlyFlag: &o.ClusterDirOnly,
	})
	return o, paths, rest, err
}

// cutDirectories separates the arguments from the broker's flags, which all have a value but for those
// that print a text. It sets the command's own switches.
func cutDirectories(args []string, own map[string]*bool) (paths, flags []string, err error) {
	for i := 0; i < len(args); i++ {
		name, value, _ := strings.Cut(args[i], "=")
		switch arg := args[i]; {
		case own[arg] != nil:
			*own[arg] = true
		case own[name] != nil:
			if *own[name], err = strconv.ParseBool(value); err != nil {
				return nil, nil, usagef("%s: want true or false", arg)
			}
		case arg == "--":
			return append(paths, args[i+1:]...), flags, nil
		case !strings.HasPrefix(arg, "-"):
			paths = append(paths, arg)
		case strings.Contains(arg, "=") || i+1 == len(args) || slices.Contains([]string{"-h", "--help", "--version"}, arg):
			flags = append(flags, arg)
		default:
			flags = append(flags, arg, args[i+1])
			i++
		}
	}
	return paths, flags, nil
}

func (p *Process) restoreSnapshot(ctx context.Context, o restore.Options, paths []string) (err error) {
	var closeAll func()
	if o.Sources, closeAll, err = p.openSnapshotDirs(paths); err != nil {
		return err
	}
	defer closeAll()
	return repair.WithRemote(ctx, o.Stores.Config, o.Remote.Mode, p.OpenRemoteStore, func(remote repair.Remote) error {
		o.Remote = remote
		return restore.Run(ctx, o)
	})
}

func (p *Process) explainRestore(cmd *cobra.Command, err error) error {
	if damage, is := errors.AsType[*restore.DamageError](err); is {
		p.noticeFindings(cmd, damage.Findings)
		advice := "use another copy"
		if damage.Findings[0].Partition != nil {
			advice += ", or restore what is left with " + allowDamageFlag
		}
		return errors.New("the snapshot is incomplete or damaged, and nothing was changed: " + advice)
	}
	for line := range strings.SplitSeq(err.Error(), "\n") { // one for each damaged partition
		p.notice(cmd)(line)
	}
	return exitError(exitFailed)
}
