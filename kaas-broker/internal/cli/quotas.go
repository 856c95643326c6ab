package cli

import (
	"context"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

func quotasCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "quotas", Aliases: []string{"quota"}, Short: "List, set and delete client quotas",
		Long: `kaas quotas lists, sets and deletes client quotas.

Keys: producer_byte_rate, consumer_byte_rate, request_percentage and controller_mutation_rate for users and
client ids; connection_creation_rate for IP addresses.`,
		Example: `Limit one user, and every user without a quota of their own:
  kaas quotas set --user ada producer_byte_rate=1MiB
  kaas quotas set --default user consumer_byte_rate=10MiB`,
	}
	c := newConnection(cmd, p)
	flags := cmd.PersistentFlags()
	flags.String("user", "", "the quota is for the user `NAME`")
	flags.String("client-id", "", "the quota is for the client id `NAME`")
	flags.String("ip", "", "the quota is for the IP `ADDRESS`")
	flags.StringSlice("default", nil, "the quota is the default for a `TYPE`: user, client-id or ip")
	completeFlag(cmd, "default", words(users.EntityTypes...))
	defaultVerb(cmd, &cobra.Command{
		Use: "list", Aliases: []string{"ls", "describe"}, Short: "List quotas (the default)", Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			filter, err := entityOf(cmd, false)
			if err != nil {
				return err
			}
			return run(cmd, c, "quotas", writeQuotas, func(ctx context.Context, client *admin.Client) ([]users.Quota, error) {
				return client.ListQuotas(ctx, filter)
			})
		},
	})
	cmd.AddCommand(setQuota(c), deleteQuota(c))
	return cmd
}

// entityOf reads the flags that name a quota's entity.
func entityOf(cmd *cobra.Command, required bool) (users.Entity, error) {
	entity := users.Entity{}
	for _, kind := range users.EntityTypes {
		if flag := cmd.Flag(kind); flag.Changed {
			entity[kind] = new(flag.Value.String())
		}
	}
	defaults, _ := cmd.Flags().GetStringSlice("default") // quotasCommand defines it
	for _, kind := range defaults {
		if !slices.Contains(users.EntityTypes, kind) {
			return nil, usagef("--default %s: want user, client-id or ip", kind)
		}
		if entity[kind] != nil {
			return nil, usagef("--%s and --default %[1]s exclude each other", kind)
		}
		entity[kind] = nil
	}
	if required && len(entity) == 0 {
		return nil, usagef("whose quota? Write --user, --client-id, --ip or --default")
	}
	return entity, nil
}

func writeQuotas(p *page, quotas []users.Quota) {
	var rows [][]any
	for _, q := range quotas {
		for _, key := range slices.Sorted(maps.Keys(q.Limits)) {
			rows = append(rows, []any{q.Entity, key, q.Limits[key]})
		}
	}
	p.table("ENTITY KEY LIMIT", rows)
}

func setQuota(c *connection) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "set KEY=LIMIT...", Aliases: []string{"alter"}, Short: "Set limits; the others stay", SuggestFor: []string{"add", "create"},
		Args: someNames("limit"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			entity, err := entityOf(cmd, true)
			if err != nil {
				return err
			}
			limits, err := parseLimits(args)
			if err != nil {
				return err
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.SetQuota(ctx, entity, limits, dryRun)
			})
		},
	}
	addDryRun(cmd.Flags(), &dryRun)
	return cmd
}

func parseLimits(args []string) (map[string]float64, error) {
	pairs, err := parseSettings(args, func(key string) configdef.Definition {
		return configdef.Definition{Name: key, Type: configdef.TypeDouble}
	})
	if err != nil {
		return nil, err
	}
	limits := make(map[string]float64, len(pairs))
	for key, text := range pairs {
		limit, err := strconv.ParseFloat(text, 64)
		if err != nil || limit <= 0 || math.IsNaN(limit) || math.IsInf(limit, 0) {
			return nil, usagef("%s=%s: want a number above 0", key, text)
		}
		limits[key] = limit
	}
	return limits, nil
}

func deleteQuota(c *connection) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "delete [KEY...]", Short: "Delete these limits, or all", SuggestFor: []string{"remove", "rm", "unset"},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, keys []string) error {
			entity, err := entityOf(cmd, true)
			if err != nil {
				return err
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.DeleteQuota(ctx, entity, keys, dryRun)
			})
		},
	}
	addDryRun(cmd.Flags(), &dryRun)
	return cmd
}
