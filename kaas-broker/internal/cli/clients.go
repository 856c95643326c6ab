package cli

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func clientsCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "clients", Short: "List and close the connections of clients", SuggestFor: []string{"connections"},
		Example: `Find the user that causes the most traffic, and close its connections:
  kaas clients list --group-by user
  kaas clients close --user shop`,
	}
	c := newConnection(cmd, p)
	c.diagnoses = true
	defaultVerb(cmd, clientsListCommand(c))
	cmd.AddCommand(clientsCloseCommand(c))
	return cmd
}

func clientsListCommand(c *connection) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the connections of all brokers, the busiest first (the default)",
		Long: `kaas clients list shows the connections of all brokers, those with the most bytes first.

The rates cover the last 5 to 10 seconds. IN is what the client sends. THROTTLED is the share of that time in which
a quota has held the connection back; for a group, it is the highest share. A connection must match all filters.
Clients choose their client id and library, so only the user and the address are verified.
The command needs DescribeConfigs on the cluster.

Exit codes: 0 success; 1 failure, or the connections of a broker are missing; 2 wrong usage.`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
	}
	var query adminapi.ClientsQuery
	flags := cmd.Flags()
	addClientFilter(flags, &query.ClientFilter)
	flags.StringVar(&query.Listener, "listener", "", "only connections to the listener `NAME`")
	flags.StringVar(&query.Library, "library", "", "only clients whose library has this `NAME`, such as librdkafka")
	brokers := flags.Int32Slice("broker", nil, "only connections to the broker with this `ID`; may be repeated")
	groupBy := flags.String("group-by", "", "add up the connections of each `KIND`: user, client-id or library")
	kinds := []string{byUser, byClientID, byLibrary}
	completeFlag(cmd, "group-by", words(kinds...))
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := checkClientFilter(flags, query.ClientFilter); err != nil {
			return err
		}
		if flags.Changed("group-by") && !slices.Contains(kinds, *groupBy) {
			return usagef("--group-by %q: want user, client-id or library", *groupBy)
		}
		return run(cmd, c, "", writeClientList, func(ctx context.Context, client *admin.Client) (clientList, error) {
			all, err := client.Clients(ctx, query, *brokers...)
			return newClientList(all, *groupBy), err
		})
	}
	return cmd
}

func clientsCloseCommand(c *connection) *cobra.Command {
	cmd := &cobra.Command{
		Use: "close", Short: "Close the connections of a user, client id or address on all brokers", SuggestFor: []string{"kill", "disconnect"},
		Long: `kaas clients close ends the connections that match all of its filters, on all brokers.

A client can connect again at once, so first change its password or remove its user. Requests that a broker has
already read may still take effect. The command needs Alter on the cluster, and each broker writes an audit record.

Exit codes: 0 success, also if nothing matches; 1 a broker may still have such connections; 2 wrong usage.`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
	}
	query := adminapi.ClientsQuery{Close: true}
	addClientFilter(cmd.Flags(), &query.ClientFilter)
	addDryRun(cmd.Flags(), &query.DryRun)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := checkClientFilter(cmd.Flags(), query.ClientFilter); err != nil || query.ClientFilter == (adminapi.ClientFilter{}) {
			return cmp.Or(err, usagef("whose connections? Give --user, --client-id or --address"))
		}
		return run(cmd, c, "", writeClosedClients, func(ctx context.Context, client *admin.Client) (closedClients, error) {
			all, err := client.Clients(ctx, query)
			return closedClients{all, query.DryRun}, err
		})
	}
	return cmd
}

func addClientFilter(flags *pflag.FlagSet, f *adminapi.ClientFilter) {
	flags.StringVar(&f.User, "user", "", "only connections of the user or principal `NAME`")
	flags.StringVar(&f.ClientID, "client-id", "", "only connections with this client `ID`")
	flags.StringVar(&f.Address, "address", "", "only connections from `ADDRESS`: IP, IP:PORT, or a network such as 10.1.0.0/16")
}

// checkClientFilter refuses an empty value, as of an unset shell variable, which would match
// everything.
func checkClientFilter(flags *pflag.FlagSet, f adminapi.ClientFilter) error {
	for _, name := range []string{"user", "client-id", "address", "listener", "library"} {
		if flags.Changed(name) && flags.Lookup(name).Value.String() == "" {
			return usagef("--%s is empty", name)
		}
	}
	if _, _, err := adminapi.ParseClientAddress(f.Address); err != nil && f.Address != "" {
		return usagef("--address %q: %w", f.Address, err)
	}
	return nil
}
