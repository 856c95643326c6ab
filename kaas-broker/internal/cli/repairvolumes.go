package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const repairVolumesHelp = `Makes restored volumes agree with each other, also if their snapshots are of different times.

Run it once after a restore and before any broker starts, as the brokers' user. It takes the
brokers' flags, variables and configuration file. After a failure, run it again.

It finds topics and partitions on all volumes, creates missing partitions empty, ends open
transactions, moves committed offsets back to the log end, and has all producers get new ids.
It turns a topic's retention and compaction off until you confirm them, if its settings may be
outdated, or if a tenth of its retention has passed without brokers.

A cluster with tiered storage needs one of the three remote flags. To adopt or recover, add
--remote-storage; the command then waits 90 seconds to see that the original has stopped.`

const (
	rebuildAssignmentFlag = "--rebuild-assignment"
	rebuildClusterDirFlag = "--rebuild-cluster-dir"
	lostVolumeFlag        = "--lost-volume"
)

func repairVolumesCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "repair-volumes --data-dir DIR [--cluster-dir DIR] [--log-dirs VOLUMES]",
		Short: "Make restored volumes agree with each other", Long: repairVolumesHelp,
		DisableFlagParsing: true, // they are the broker's
		RunE: func(cmd *cobra.Command, args []string) error {
			choices := repair.Choices{RebuildClusterDir: slices.Contains(args, rebuildClusterDirFlag)}
			choices.RebuildAssignment = choices.RebuildClusterDir || slices.Contains(args, rebuildAssignmentFlag)
			args = slices.DeleteFunc(args, func(arg string) bool { return arg == rebuildAssignmentFlag || arg == rebuildClusterDirFlag })
			mode, args, err := cutRemoteRepair(args)
			if err != nil {
				return usageError{err}
			}
			if choices.LostVolumes, args, err = cutLostVolumes(args); err != nil {
				return err
			}
			c, log, err := p.loadBroker(args)
			switch {
			case errors.Is(err, config.ErrHelp):
				return cmd.Help()
			case err != nil:
				return usageError{err}
			}
			if err := p.refuseUnmountedReplacements(c, choices); err != nil {
				return err
			}
			ctx, stop := p.interruptible()
			defer stop()
			var losses []string
			choices.Loss = func(line string) { losses = append(losses, line) }
			defer func() { p.warn(cmd, losses) }()
			err = repair.WithRemote(ctx, c, mode, p.OpenRemoteStore, func(remote repair.Remote) error {
				choices.Remote = remote
				return repair.Volumes(ctx, stores.Options{Config: c, Logger: log, OpenFS: p.OpenFS}, choices,
					func(line string) { fmt.Fprintln(p.Stdout, printable.Text(line)) })
			})
			if err != nil {
				for line := range strings.SplitSeq(err.Error(), "\n") { // one for each damaged partition
					p.notice(cmd)(line)
				}
				return exitError(exitFailed)
			}
			fmt.Fprintln(p.Stdout, "The volumes agree. Start the brokers, then restart all clients.")
			return nil
		},
	}
	// For help and completion only: RunE parses them.
	cmd.Flags().Bool("rebuild-assignment", false, "list the topics by their directories, because assignment.*.json is damaged or missing")
	cmd.Flags().Bool("rebuild-cluster-dir", false, "as --rebuild-assignment, and replace other lost files of the cluster directory, "+
		"accepting the loss of their users, ACLs and committed offsets; check --cluster-dir and its mount first")
	cmd.Flags().StringArray(lostVolumeFlag[2:], nil, "give up the records of the lost volume `NAME`, and use the empty directory at its path; may be repeated")
	describeRemoteRepair(cmd)
	return cmd
}

// cutLostVolumes separates the values of lostVolumeFlag from the other arguments.
func cutLostVolumes(args []string) (names, rest []string, _ error) {
	for i := 0; i < len(args); i++ {
		flag, name, hasValue := strings.Cut(args[i], "=")
		if flag != lostVolumeFlag {
			rest = append(rest, args[i])
			continue
		}
		if !hasValue && i+1 < len(args) {
			i++
			name = args[i]
		}
		if name == "" || name[0] == '-' || name == assignment.DefaultVolume || name == volumes.ClusterDir {
			return nil, nil, usagef("%s needs the name that a volume has in --log-dirs", lostVolumeFlag)
		}
		names = append(names, name)
	}
	return names, rest, nil
}

// loadBroker reads the brokers' settings for a command that writes to the volumes in their place. Its
// logger prints only warnings and errors.
func (p *Process) loadBroker(args []string) (*config.Config, zerolog.Logger, error) {
	if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg+"=", "--dry-run=") }) {
		return nil, zerolog.Nop(), errors.New("this command has no --dry-run")
	}
	c, err := config.Load(config.Input{Args: args, Environ: p.Environ})
	if err != nil {
		return nil, zerolog.Nop(), err
	}
	log, err := p.ActAsBroker(c)
	return c, log.Level(max(log.GetLevel(), zerolog.WarnLevel)), err
}

// refuseUnmountedReplacements keeps a repair from giving up a volume or a cluster directory that is
// only not mounted, and from putting its replacement into the bare mount point.
func (p *Process) refuseUnmountedReplacements(c *config.Config, choices repair.Choices) error {
	o := stores.Options{Mounts: p.Mounts}
	var errs []error
	if choices.RebuildClusterDir {
		errs = append(errs, o.RefuseUnmounted(c.ClusterDir))
	}
	for _, v := range c.Volumes {
		if slices.Contains(choices.LostVolumes, v.Name) {
			errs = append(errs, o.RefuseUnmounted(v.Path))
		}
	}
	return errors.Join(errs...)
}

// describeRemoteRepair adds the flags of cutRemoteRepair to a command's help.
func describeRemoteRepair(cmd *cobra.Command) {
	cmd.Flags().Bool("release-remote", false, "never change remote storage, because this is a copy beside the original")
	cmd.Flags().Bool("adopt-remote", false, "take remote storage over from the original")
	cmd.Flags().Bool("recover-remote", false, "adopt remote storage, and bring back the topics and records that only it has")
}

// cutRemoteRepair separates this command's own flag from those of the broker.
func cutRemoteRepair(args []string) (mode repair.RemoteMode, rest []string, _ error) {
	modes := map[string]repair.RemoteMode{
		"--release-remote": repair.Release, "--adopt-remote": repair.Adopt, "--recover-remote": repair.Recover,
	}
	for _, arg := range args {
		name, value, hasValue := strings.Cut(arg, "=")
		set, invalid := strconv.ParseBool(value)
		switch chosen, own := modes[name]; {
		case !own:
			rest = append(rest, arg)
		case hasValue && invalid != nil:
			return "", nil, fmt.Errorf("%s: want true or false", arg)
		case hasValue && !set:
		case mode != "" && mode != chosen:
			return "", nil, errors.New("use only one of --release-remote, --adopt-remote and --recover-remote")
		default:
			mode = chosen
		}
	}
	return mode, rest, nil
}
