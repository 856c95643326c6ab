package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/mountpoints"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1 // the broker could not start or go on
	exitUsage  = 2 // the configuration is wrong
	exitFenced = 3 // another process took the directory over
	exitForced = 4 // a second signal ended the drain
)

// Main runs the program kaas with these arguments, without its own name, and variables in the form
// of os.Environ. It returns the exit code. platform is what the program runs on; nil: a machine.
func Main(args, environ []string, stdin io.Reader, stdout, stderr io.Writer, platform *Platform) int {
	// The chart's init container checks its release with this flag, which every image knows.
	if slices.Equal(args, []string{"--version"}) {
		args = []string{"version"}
	}
	if cli.Handles(args) {
		if !isSet(environ, "GOGC") {
			defer beside(paceCommand)()
		}
		return cli.Run(args, cli.Process{
			Environ: environ, Stdin: stdin, Stdout: stdout, Stderr: stderr, Version: version(), Commit: stampedCommit,
			OpenRemoteStore: platform.remoteOpener(), Mounts: mountpoints.OfMachine(""), Telemetry: platform.canaryTelemetry(stderr),
			ActAsBroker: func(c *config.Config) (zerolog.Logger, error) {
				if c.Storage.GroupAccess {
					unmaskGroup()
				}
				return newLogger(c.Log, stderr)
			},
		})
	}
	return runBroker(args, environ, stdout, stderr, platform)
}

func runBroker(args, environ []string, stdout, stderr io.Writer, platform *Platform) int {
	completed, refusal := platform.environ(environ)
	c, err := config.Load(platform.input(args, completed))
	switch {
	case errors.Is(err, config.ErrHelp):
		fmt.Fprint(stdout, config.Usage())
		return exitOK
	case errors.Is(err, config.ErrVersion):
		fmt.Fprintln(stdout, cli.VersionLine(version(), stampedCommit))
		return exitOK
	case refusal != nil: // whatever is wrong beside it may only be its consequence
		fmt.Fprintln(printable.Lines(stderr), "kaas:", refusal)
		return exitUsage
	case err != nil:
		fmt.Fprintln(stderr, "kaas:", err)
		return exitUsage
	}
	log, err := newLogger(c.Log, stderr)
	if err != nil {
		fmt.Fprintln(stderr, "kaas:", err)
		return exitUsage
	}
	for _, w := range c.Warnings {
		log.Warn().Msg(w.String())
	}
	changes := make(leaderChanges, 1)
	if tuneCollector(environ) {
		defer beside(changes.paceCollector)()
		defer beside(newTidier().run)()
	}
	cores := tuneScheduler(environ)
	return serve(c, log, stdout, platform, changes, stateDir(environ), cores)
}

// serve opens and runs the broker until a signal. The first one drains, the second ends the process
// at once.
func serve(c *config.Config, log zerolog.Logger, stdout io.Writer, platform *Platform, changes leaderChanges, stateDir string, cores int) int {
	ctx, stop := untilSignal(log)
	defer stop()
	options, err := prepare(ctx, c, log, platform)
	if err != nil {
		return ended(ctx, log, err, "kaas cannot start")
	}
	options.OnLeaderChange = changes.note
	options.StateDir = stateDir
	options.Cores = cores
	endTelemetry, err := platform.telemetry(ctx, &options)
	if err != nil {
		return ended(ctx, log, err, "kaas cannot start")
	}
	defer endTelemetry()
	b, err := openWithSpace(ctx, options, platform)
	if err != nil {
		return ended(ctx, log, err, "kaas cannot start")
	}
	printBanner(ctx, stdout, log, c, b)
	endBeside := platform.beside(b)
	err = b.Run(ctx)
	endBeside()
	if err != nil {
		return ended(ctx, log, err, "kaas ended")
	}
	log.Info().Msg("kaas shut down cleanly")
	return exitOK
}

// prepare says what the broker is made of.
func prepare(ctx context.Context, c *config.Config, log zerolog.Logger, platform *Platform) (broker.Options, error) {
	files, err := allowedFiles()
	if err != nil {
		return broker.Options{}, err
	}
	if c.Storage.GroupAccess {
		unmaskGroup()
	}
	options := broker.Options{Config: c, Version: version(), Logger: log, OpenFiles: files, OpenRemoteStore: platform.remoteOpener()}
	return options, platform.prepare(ctx, &options)
}

// open opens the broker if this process may open as many files as it will need.
func open(ctx context.Context, o broker.Options) (*broker.Broker, error) {
	b, err := broker.Open(ctx, o)
	if err != nil {
		return nil, err
	}
	if err := checkFileLimit(b.FileNeeds(), o.Logger); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// ended logs why the broker is not there, and chooses the exit code.
func ended(ctx context.Context, log zerolog.Logger, err error, message string) int {
	err = vfs.ExplainDelegationError(err)
	switch {
	case errors.Is(err, vfs.ErrMountLost):
		log.Error().Err(err).Msg("kaas ends: its directory is gone or its mount is dead; mount the volume again and restart")
		return exitFailed
	case errors.Is(err, broker.ErrSameNode):
		log.Error().Err(err).Msg("kaas ends: another process runs with this node id; give each broker of a cluster its own --node-id")
		return exitFenced
	case errors.Is(err, broker.ErrFenced):
		log.Error().Err(err).Msg("kaas ends: another process uses this directory; start only one, or give each its own --node-id")
		return exitFenced
	case ctx.Err() != nil && errors.Is(err, context.Canceled):
		log.Info().Msg("kaas ended before it had started")
		return exitOK
	default:
		log.Error().Err(err).Msg(message)
		return exitFailed
	}
}
