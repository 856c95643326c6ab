package cli

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
)

const initHelp = `Marks directories as new, so that the first broker creates a cluster in them.

A broker refuses an empty directory that may be a missing mount, such as a local one with --node-id.
Run this command once, as the brokers' user, and never from a script that starts a broker. It takes the
brokers' flags, variables and configuration file, and leaves directories that are in use as they are.`

func initCommand(p *Process) *cobra.Command {
	return &cobra.Command{
		Use:   "init --data-dir DIR [--cluster-dir DIR]",
		Short: "Mark directories as those of a new cluster", Long: initHelp,
		DisableFlagParsing: true, // they are the broker's
		RunE: func(cmd *cobra.Command, args []string) error {
			rest, args, err := cutDirectories(args, nil)
			if err = cmp.Or(err, noArguments(cmd, rest)); err != nil {
				return err
			}
			c, _, err := p.loadBroker(args)
			switch {
			case errors.Is(err, config.ErrHelp):
				return cmd.Help()
			case err != nil:
				return usageError{err}
			case c.DataDir == "":
				return usagef("name the data directory with --data-dir")
			}
			marked, err := stores.Init(stores.Options{Config: c, OpenFS: p.OpenFS, Mounts: p.Mounts})
			if err != nil {
				return err
			}
			for _, path := range marked {
				fmt.Fprintf(p.Stdout, "%s: initialized\n", printable.Text(path))
			}
			if len(marked) == 0 {
				fmt.Fprintf(p.Stdout, "%s: already in use, and not changed\n", printable.Text(c.DataDir))
			}
			return nil
		},
	}
}
