package cli

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func brokersCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "brokers", Short: "List, drain, undrain and unregister brokers",
		Example: `Move all partitions away from broker 2, and let it lead again later:
  kaas brokers drain 2
  kaas brokers undrain 2`,
	}
	c := newConnection(cmd, p)
	defaultVerb(cmd, &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List brokers, and why they are standbys (the default)",
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c.diagnoses = true
			return run(cmd, c, "brokers", writeBrokers, func(ctx context.Context, client *admin.Client) ([]admin.BrokerStatus, error) {
				status, err := client.Status(ctx)
				return status.Brokers, cmp.Or(err, status.StandbysErr)
			})
		},
	})
	cmd.AddCommand(drainVerb(c, true, &cobra.Command{
		Use: "drain ID", Short: "Move all partitions away from a broker, which keeps running",
		Long: `kaas brokers drain makes a broker a standby, and waits until other brokers lead its partitions.

The broker stays a standby until kaas brokers undrain, or until it restarts. It still leads partitions
that no other broker can lead. The command needs Alter on the cluster.`,
	}), drainVerb(c, false, &cobra.Command{
		Use: "undrain ID", Short: "Let a drained broker lead partitions again",
	}), unregisterBroker(c))
	return cmd
}

func drainVerb(c *connection, drained bool, cmd *cobra.Command) *cobra.Command {
	return brokerVerb(c, cmd, func(client *admin.Client, ctx context.Context, id int32, dryRun bool) admin.Outcome {
		return client.SetDrained(ctx, id, drained, dryRun)
	})
}

func unregisterBroker(c *connection) *cobra.Command {
	return brokerVerb(c, &cobra.Command{
		Use: "unregister ID", Short: "Remove a stopped broker from the cluster", SuggestFor: []string{"remove", "rm", "delete", "decommission"},
		Long: `kaas brokers unregister removes a broker that has stopped for good, so that it is no longer reported as fenced.

No record is deleted. If the broker starts again, it joins like a new one. The command needs Alter on the cluster.`,
	}, (*admin.Client).Unregister)
}

// brokerVerb completes a verb that changes the broker whose id is its argument.
func brokerVerb(c *connection, cmd *cobra.Command, do func(client *admin.Client, ctx context.Context, id int32, dryRun bool) admin.Outcome) *cobra.Command {
	var dryRun bool
	addDryRun(cmd.Flags(), &dryRun)
	cmd.Args, cmd.ValidArgsFunction = oneName("broker id"), firstArgument(c.complete((*admin.Client).BrokerIDs))
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		id, err := strconv.ParseUint(args[0], 10, 31)
		if err != nil {
			return usagef("%q is not a broker id; kaas brokers lists the ids", args[0])
		}
		return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
			return []admin.Outcome{do(client, ctx, int32(id), dryRun)}, nil
		})
	}
	return cmd
}

// writeBrokers has the column STANDBY only if there is one.
func writeBrokers(p *page, brokers []admin.BrokerStatus) {
	header := "BROKER ADDRESS STATE LEADS LAST-HEARTBEAT"
	standbys := slices.ContainsFunc(brokers, func(b admin.BrokerStatus) bool { return b.Standby != "" })
	if standbys {
		header += " STANDBY"
	}
	rows := make([][]any, len(brokers))
	for i, b := range brokers {
		if rows[i] = []any{b.ID, b.Address, b.State, b.Leads, b.LastHeartbeat}; standbys {
			rows[i] = append(rows[i], b.Standby)
		}
	}
	p.table(header, rows)
}
