package cli

import (
	"errors"
	"fmt"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
)

const repairVolumesHelp = `Makes restored volumes agree with each other, also if their snapshots are of different times.

Run it once after a restore and before any broker starts, as the brokers' user. It takes the
brokers' flags, variables and configuration file. After a failure, run it again.

It finds topics and partitions on all volumes, creates missing partitions empty, ends open
transactions, moves committed offsets back to the log end, and has all producers get new ids.`

func repairVolumesCommand(p *Process) *cobra.Command {
	return &cobra.Command{
		Use:   "repair-volumes --data-dir DIR [--cluster-dir DIR] [--log-dirs VOLUMES]",
		Short: "Make restored volumes agree with each other", Long: repairVolumesHelp,
		DisableFlagParsing: true, // they are the broker's
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := config.Load(config.Input{Args: args, Environ: p.Environ})
			switch {
			case errors.Is(err, config.ErrHelp):
				return cmd.Help()
			case err != nil:
				return usageError{err}
			}
			log, err := p.ActAsBroker(c)
			if err != nil {
				return usageError{err}
			}
			ctx, stop := interruptible()
			defer stop()
			options := broker.Options{Config: c, Logger: log.Level(max(log.GetLevel(), zerolog.WarnLevel))}
			if err := broker.RepairVolumes(ctx, options, func(line string) { fmt.Fprintln(p.Stdout, printable.Text(line)) }); err != nil {
				return err
			}
			fmt.Fprintln(p.Stdout, "The volumes agree. Start the brokers, then restart all clients.")
			return nil
		},
	}
}
