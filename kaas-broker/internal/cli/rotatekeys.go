package cli

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
)

const rotateKeysHelp = `Replaces the keys in the cluster directory, so that its copies and backups give no access any more.

Stop all brokers, and run it as their user. It takes the brokers' flags, variables and configuration
file. After a failure, run it again. Users, passwords, ACLs and records stay as they are.`

func rotateKeysCommand(p *Process) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "rotate-keys --data-dir DIR [--cluster-dir DIR]",
		Short: "Replace the cluster's keys after a backup has leaked", Long: rotateKeysHelp,
		DisableFlagParsing: true, // they are the broker's
		RunE: func(cmd *cobra.Command, args []string) error {
			rest, args, err := cutDirectories(args, map[string]*bool{"--dry-run": &dryRun})
			if err = cmp.Or(err, noArguments(cmd, rest)); err != nil {
				return err
			}
			c, log, err := p.loadBroker(args)
			switch {
			case errors.Is(err, config.ErrHelp):
				return cmd.Help()
			case err != nil:
				return usageError{err}
			case c.DataDir == "":
				return usagef("name the data directory with --data-dir")
			}
			ctx, stop := p.interruptible()
			defer stop()
			if err := repair.RotateKeys(ctx, stores.Options{Config: c, Logger: log, OpenFS: p.OpenFS}, dryRun); err != nil {
				return err
			}
			if dryRun {
				fmt.Fprintln(p.Stdout, "The keys in", printable.Text(c.ClusterDir), "would be replaced.")
			} else {
				fmt.Fprintln(p.Stdout, "The keys are replaced. Start the brokers, then change all passwords.")
			}
			return nil
		},
	}
	addDryRun(cmd.Flags(), &dryRun) // for help and completion: RunE parses it
	return cmd
}
