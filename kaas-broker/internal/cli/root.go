package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/mountpoints"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remotestore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// Process is what a command gets from the program that runs it.
type Process struct {
	// Environ has the form of os.Environ.
	Environ        []string
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Version and Commit identify the build. Commit may be empty.
	Version, Commit string
	// ActAsBroker sets the file mode mask of a broker with this configuration, and returns that
	// broker's logger. It is for commands that write to the volumes.
	ActAsBroker func(c *config.Config) (zerolog.Logger, error)
	// OpenRemoteStore may be nil.
	OpenRemoteStore remotestore.Opener
	// Telemetry starts the export of metrics, for kaas drill --forever. It may be nil.
	Telemetry func(ctx context.Context) (Telemetry, error)
	// Context replaces the handling of signals: its end interrupts the command. It may be nil.
	Context context.Context
	// Dial replaces TCP, for a network in memory without TLS. It may be nil.
	Dial clientconfig.Dialer
	// OpenFS replaces the directories of the operating system, for volumes in memory. It may be nil.
	OpenFS stores.Opener
	// Mounts tells commands that fill a directory whether its mount is missing. The zero value knows none.
	Mounts mountpoints.Table
	// Restic replaces the program restic. It may be nil.
	Restic restic.Program

	command *cobra.Command // the one that Run executes
}

// NewCommand returns the whole command tree, for generating the command reference. It has no side
// effects, and its defaults do not depend on the environment. Use Run to execute a command.
//
// The root stands for the broker, whose flags belong to config.Load: config.Usage lists them.
func NewCommand() *cobra.Command { return newRoot(&Process{}) }

func newRoot(p *Process) *cobra.Command {
	root := &cobra.Command{
		Use:   "kaas",
		Short: "Run a Kafka broker, or administer a cluster",
		Args:  cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if strings.HasPrefix(args[0], "-") {
				return usagef("%s needs a command, such as kaas status", args[0])
			}
			return unknownCommand(cmd, args[0])
		},
		DisableFlagParsing: true,
		DisableAutoGenTag:  true,
		SilenceErrors:      true,
		SilenceUsage:       true,
		CompletionOptions:  cobra.CompletionOptions{DisableDefaultCmd: true},
	}
	root.AddCommand(
		produceCommand(p), consumeCommand(p), applyCommand(p), exportCommand(p), diffCommand(p), usersCommand(p), clientsCommand(p), volumesCommand(p),
		explainFullVolume(p, statusCommand(p)), brokersCommand(p), topicsCommand(p), groupsCommand(p), transactionsCommand(p),
		aclsCommand(p), quotasCommand(p), configCommand(p), mirrorCommand(p), snapshotsCommand(p), formatLevelCommand(p),
		moveClusterDirCommand(p), repairVolumesCommand(p), repairPartitionCommand(p), freeSpaceCommand(p), checkStorageCommand(p),
		initCommand(p), rotateKeysCommand(p), backupsCommand(p), doctorCommand(p), drillCommand(p), versionCommand(p), completionCommand(p),
	)
	root.SetFlagErrorFunc(flagError)
	addHelp(root)
	acceptUnits(root)
	return root
}

// Handles reports whether the arguments are for Run. Otherwise they start a broker, which takes
// only flags.
func Handles(args []string) bool {
	if len(args) == 0 {
		return false
	}
	name, _, _ := strings.Cut(args[0], "=")
	return !strings.HasPrefix(name, "-") || slices.Contains(leadingFlags, name)
}

// leadingFlags may stand before the command, as in an alias. A broker has none of them.
var leadingFlags = []string{"-b", "--bootstrap-server", "--command-config", "-o", "--output"}

// Run executes the command that args name, and returns the exit code. Handles(args) must be true.
func Run(args []string, p Process) int {
	root := newRoot(&p)
	root.SetArgs(args)
	root.SetOut(p.Stdout)
	root.SetErr(p.Stderr)
	cmd, _, _ := root.Find(args) // ExecuteC reports the error
	p.command = cmd
	p.guardSelectors(cmd)
	p.useDefaultConnection(cmd)
	p.refuseBackupInPod(cmd)
	err := checkDashes(cmd, args)
	if err == nil {
		err = p.admitRelease(cmd)
	}
	if err == nil {
		cmd, err = root.ExecuteC()
	}
	code := p.report(cmd, err)
	if code != exitOK {
		p.adviseChartJob(cmd)
	}
	return code
}

// report prints the error of a command, and chooses the exit code.
func (p *Process) report(cmd *cobra.Command, err error) int {
	var (
		reported exitError
		usage    usageError
	)
	switch {
	case err == nil:
		return exitOK
	case errors.As(err, &reported):
		return int(reported)
	case errors.As(err, &usage):
		text := fmt.Sprintf("%v; see %s --help", err, cmd.CommandPath())
		lines := []string{text}
		if _, several := errors.AsType[*config.ProblemsError](usage.error); several {
			lines = strings.Split(text, "\n") // it has escaped the line breaks within a problem
		}
		for _, line := range lines {
			p.notice(cmd)(line)
		}
		return exitUsage
	default:
		p.notice(cmd)(err.Error())
		return failureCode(cmd)
	}
}

// notice returns a function that prints one line of a command to standard error.
func (p *Process) notice(cmd *cobra.Command) func(text string) {
	for cmd.HasParent() && cmd.Parent().HasParent() {
		cmd = cmd.Parent()
	}
	return func(text string) { fmt.Fprintf(p.Stderr, "%s: %s\n", cmd.CommandPath(), printable.Text(text)) }
}

// warn prints warnings to standard error. They do not change the exit code.
func (p *Process) warn(cmd *cobra.Command, warnings []string) {
	for _, warning := range warnings {
		p.notice(cmd)("warning: " + warning)
	}
}

// variable is the value of an environment variable, empty if it is not set.
func (p *Process) variable(name string) (value string) {
	for _, entry := range p.Environ {
		if text, is := strings.CutPrefix(entry, name+"="); is && text != "" {
			value = text
		}
	}
	return value
}

// interruptible returns a context that the first SIGINT or SIGTERM ends. A second one ends the
// process.
func (p *Process) interruptible() (ctx context.Context, stop context.CancelFunc) {
	if p.Context != nil {
		return context.WithCancel(p.Context)
	}
	ctx, stop = signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}
