package cli

import "github.com/spf13/cobra"

func snapshotsCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "snapshots", Short: "Create, list, verify, restore and delete snapshots for backups", SuggestFor: []string{"backup"},
		Example: `Back up a running cluster with restic:
  kaas snapshots create nightly --replace
  restic backup --host kaas --ignore-inode /mnt/kaas/.kaas-snapshots/nightly
  kaas snapshots delete nightly --backed-up`,
	}
	addOnlineSnapshotVerbs(cmd, p)
	cmd.AddCommand(snapshotsVerifyCommand(p), snapshotsRestoreCommand(p))
	return cmd
}
