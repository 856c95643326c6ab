package cli

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/backups"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

func backupsCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "backups", Short: "Back up a running cluster with restic", Args: noArguments,
		Long: `kaas backups runs restic, which must be in the PATH. restic's own variables, such as RESTIC_REPOSITORY
and RESTIC_PASSWORD_FILE, name the repository. Create it with restic init, and list it with restic snapshots.

A cluster backs up only if the newest backup of its --host is its own, or if there is none. So neither an
empty cluster nor a restored copy can replace the backups of the original.`,
		RunE: func(*cobra.Command, []string) error { return usagef("want create or adopt") },
	}
	c := newConnection(cmd, p)
	host := cmd.PersistentFlags().String("host", "kaas", "the `NAME` of this cluster's backups in the repository")
	series := func() (backups.Series, error) {
		if *host == "" || len(*host) > 255 || strings.Contains(*host, ",") {
			return backups.Series{}, usagef("--host %q: want a name of 1 to 255 bytes without commas", *host)
		}
		if strings.HasSuffix(*host, restic.UnverifiedSuffix) {
			return backups.Series{}, usagef("--host %q: the suffix %s is reserved for unfinished backups", *host, restic.UnverifiedSuffix)
		}
		return backups.Series{Restic: p.restic(), Host: *host}, nil
	}
	cmd.AddCommand(backupsCreateCommand(c, series), backupsAdoptCommand(c, series), backupsResticCommand(p))
	return cmd
}

func backupsAdoptCommand(c *connection, series func() (backups.Series, error)) *cobra.Command {
	cmd := &cobra.Command{
		Use: "adopt", Short: "Let a restored cluster continue the backups of the original",
		Long: `kaas backups adopt makes the host's newest backup this cluster's own. Its next backup then becomes the
latest, and removes old ones. The command changes nothing in the repository, and needs Alter on the cluster.

Run it after a restore or kaas repair-volumes, once you have checked the records. Never run it on a copy
beside the original, whose backups would be refused from then on.`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
	}
	var force, dryRun bool
	cmd.Flags().BoolVar(&force, "force", false, "also adopt the backups of another cluster id, or in a cluster that is empty or was never restored or repaired")
	addDryRun(cmd.Flags(), &dryRun)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		s, err := series()
		if err != nil {
			return err
		}
		var outcome admin.Outcome
		err = c.session(func(ctx context.Context, client *admin.Client) (err error) {
			defer showProgress(c.process.Stderr, cmd.CommandPath()+": reading the repository")()
			outcome, err = backups.Adopt(ctx, client, s, force, dryRun)
			return err
		})
		if err != nil {
			return err
		}
		return printResult(cmd, c, "results", writeOutcomes, []admin.Outcome{outcome})
	}
	return cmd
}

// backupsResticCommand is for the chart's Job of a restore. restic itself can print the password of its URL.
func backupsResticCommand(p *Process) *cobra.Command {
	return &cobra.Command{
		Use: "restic -- ARGUMENT...", Short: "Run restic, and keep passwords out of its messages", Hidden: true, Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return p.restic().Run(cmd.Context(), p.Stdout, args...) },
	}
}

// restic returns a client for the repository that the environment names.
func (p *Process) restic() restic.Client {
	var printing sync.Mutex
	return restic.Client{Program: p.Restic, Environ: p.Environ, Warn: func(message string) {
		printing.Lock()
		defer printing.Unlock()
		fmt.Fprintln(p.Stderr, "kaas: warning:", printable.Text(message))
	}}
}
