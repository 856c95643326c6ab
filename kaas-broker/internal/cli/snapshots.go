package cli

import "github.com/spf13/cobra"

func snapshotsCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "snapshots", Short: "Create, list, verify, restore and delete snapshots for backups",
		Example: `Back up a running cluster with another program than restic, which kaas backups runs for you:
  id=$(kaas snapshots create nightly --replace -o json | jq -r .snapshot.id)
  tar -cf /mnt/backup/kaas.tar /mnt/kaas/.kaas-snapshots/nightly
  kaas snapshots delete nightly --backed-up --id "$id"`,
	}
	addOnlineSnapshotVerbs(cmd, p)
	cmd.AddCommand(snapshotsVerifyCommand(p), snapshotsRestoreCommand(p))
	return cmd
}
