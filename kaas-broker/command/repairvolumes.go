package command

import (
	"errors"
	"fmt"
	"io"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
)

const repairVolumesUsage = `Makes restored volumes agree with each other, also if their snapshots are of different times.

Usage: kaas repair-volumes --data-dir DIR [--cluster-dir DIR] [--log-dirs VOLUMES]

Run it once after a restore and before any broker starts, as the brokers' user. It takes the
brokers' flags, variables and configuration file. After a failure, run it again.

It finds topics and partitions on all volumes, creates missing partitions empty, ends open
transactions, moves committed offsets back to the log end, and has all producers get new ids.
`

// runRepairVolumes is `kaas repair-volumes`.
func runRepairVolumes(args, environ []string, _ io.Reader, stdout, stderr io.Writer) int {
	notice := noticeTo(stderr, commandRepairVolumes)
	c, err := config.Load(config.Input{Args: args, Environ: environ})
	switch {
	case errors.Is(err, config.ErrHelp):
		fmt.Fprint(stdout, repairVolumesUsage)
		return exitOK
	case err != nil:
		notice(err.Error() + "; see kaas repair-volumes --help")
		return exitUsage
	}
	log, err := newLogger(c.Log, stderr)
	if err != nil {
		notice(err.Error())
		return exitUsage
	}
	if c.Storage.GroupAccess {
		unmaskGroup()
	}
	ctx, stop := interruptible()
	defer stop()
	options := broker.Options{Config: c, Logger: log.Level(max(log.GetLevel(), zerolog.WarnLevel))}
	if err := broker.RepairVolumes(ctx, options, func(line string) { fmt.Fprintln(stdout, printable.Text(line)) }); err != nil {
		fmt.Fprintf(printable.Lines(stderr), "kaas %s: %v\n", commandRepairVolumes, err)
		return exitFailed
	}
	fmt.Fprintln(stdout, "The volumes agree. Start the brokers, then restart all clients.")
	return exitOK
}
