package cli

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// moveBackoff is the time between two tries of --wait.
const moveBackoff = 3 * time.Second

func moveClusterDirCommand(p *Process) *cobra.Command {
	var wait bool
	cmd := &cobra.Command{
		Use: "move-cluster-dir [--wait] FROM TO", Short: "Move the cluster directory",
		Long: `Moves the cluster directory: the list of topics, users, committed offsets and transactions.

After an interruption, run it again to finish, or exchange FROM and TO to go back.`,
		Example: `Stop all brokers, run this once as the user that they run as, then start them with --cluster-dir TO:
  kaas move-cluster-dir /var/lib/kaas/__cluster /mnt/control`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) != 2 {
				return usagef("name two directories")
			}
			if err := (stores.Options{Mounts: p.Mounts}).RefuseUnmounted(args[1]); err != nil {
				return err
			}
			ctx, stop := p.interruptible()
			defer stop()
			for {
				stopProgress := showProgress(p.Stderr, "kaas move-cluster-dir: moving "+args[0])
				err := p.OpenFS.MoveClusterDir(ctx, args[0], args[1])
				stopProgress()
				if err == nil {
					fmt.Fprintln(p.Stdout, "The cluster directory is now", printable.Text(args[1]))
					return nil
				}
				if !wait || !errors.Is(err, clusterdir.ErrInUse) || ctx.Err() != nil {
					return err
				}
				p.notice(cmd)(err.Error())
				if retry.Sleep(ctx, moveBackoff) != nil {
					return err
				}
			}
		},
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "wait until the brokers have stopped, instead of failing")
	return cmd
}
