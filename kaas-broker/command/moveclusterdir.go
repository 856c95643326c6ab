package command

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

const moveClusterDirUsage = `Moves the cluster directory: the list of topics, users, committed offsets and transactions.

Usage: kaas move-cluster-dir [--wait] FROM TO

Stop all brokers, run this once as the user that they run as, then start them with --cluster-dir TO:
  kaas move-cluster-dir /var/lib/kaas/__cluster /mnt/control

After an interruption, run it again to finish, or exchange FROM and TO to go back.

Flags:
`

// runMoveClusterDir is `kaas move-cluster-dir`.
func runMoveClusterDir(args, _ []string, _ io.Reader, stdout, stderr io.Writer) int {
	flags := newFlagSet(commandMoveClusterDir)
	wait := flags.Bool("wait", false, "wait until the brokers of a cluster have stopped, instead of failing")
	notice := noticeTo(stderr, commandMoveClusterDir)
	err := flags.Parse(args)
	if err == nil && flags.NArg() != 2 {
		err = errors.New("name two directories")
	}
	switch {
	case errors.Is(err, pflag.ErrHelp):
		fmt.Fprint(stdout, moveClusterDirUsage, flagUsages(flags))
		return exitOK
	case err != nil:
		notice(err.Error() + "; see kaas move-cluster-dir --help")
		return exitUsage
	}
	ctx, stop := interruptible()
	defer stop()
	for {
		err := broker.MoveClusterDir(ctx, flags.Arg(0), flags.Arg(1))
		if err == nil {
			fmt.Fprintln(stdout, "The cluster directory is now", printable.Text(flags.Arg(1)))
			return exitOK
		}
		notice(err.Error())
		if !*wait || !errors.Is(err, clusterdir.ErrInUse) || ctx.Err() != nil {
			return exitFailed
		}
	}
}
