package cli

import (
	"errors"
	"flag"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remotestore"
	"github.com/kaas-rs/kaas/kaas-storage/storagecheck"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// exitIncomplete is the exit code of a storage check without a verdict. 1 means unsafe.
const exitIncomplete = 2

func checkStorageCommand(p *Process) *cobra.Command {
	var (
		options storagecheck.Options
		output  string
	)
	_, help, _ := strings.Cut(storagecheck.Help("kaas check-storage"), "\n\n") // without its usage line
	cmd := &cobra.Command{
		Use: "check-storage DIR|URL", Short: "Test whether a volume or a remote store is safe", Long: help + checkRemoteHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usagef("name one directory or URL")
			}
			if err := checkOutput(output); err != nil {
				return err
			}
			options.Dir, options.JSON = args[0], options.JSON || output == formatJSON
			ctx, stop := p.interruptible()
			defer stop()
			var err error
			if strings.Contains(args[0], "://") {
				err = p.checkRemoteStore(ctx, cmd, args[0], options.JSON)
			} else {
				err = storagecheck.Run(ctx, options, p.Stdout, p.Stderr)
			}
			switch {
			case err == nil:
				return nil
			case errors.Is(err, storagecheck.ErrUnsafe):
				return exitError(exitFailed)
			case errors.Is(err, remotestore.ErrUnsafe):
				return err
			default:
				p.notice(cmd)(vfs.ExplainDelegationError(err).Error())
				return exitError(exitIncomplete)
			}
		},
	}
	var shared flag.FlagSet
	options.Flags(&shared)
	cmd.Flags().AddGoFlagSet(&shared)
	addOutput(cmd.Flags(), &output)
	completeOutput(cmd)
	return cmd
}
