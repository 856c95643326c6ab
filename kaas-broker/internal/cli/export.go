package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/export"
)

func exportCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "export", Short: "Print topics, users, ACLs, quotas and dynamic settings as manifests", SuggestFor: []string{"dump"},
		Long: `kaas export prints the topics, users, ACLs, quotas and dynamic settings of any Kafka as manifests for kaas apply.

- The order is stable, so the file can be kept in git. It has no passwords and no sensitive settings.
- A topic is a KafkaTopic. Each principal with a password, an ACL or a quota is a KafkaUser.
- Other quotas, and the settings of brokers, groups and client metrics, are ConfigMaps. kubectl stores those, but only kaas apply gives them effect.
- It needs Describe and DescribeConfigs on the cluster and on all topics, and DescribeConfigs on groups that have settings.
  It cannot see topics without Describe. If anything else cannot be read, it prints nothing.

Exit codes: 0 success; 1 failure, and standard error says why; 2 wrong usage.`,
		Example: `Save a cluster, and make another one like it:
  kaas export > cluster.yaml
  kaas apply -f cluster.yaml --bootstrap-server other.example.com:9092`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
	}
	c := newConnection(cmd, p)
	format := cmd.Flag("output")
	c.output, format.DefValue, format.Usage = formatYAML, formatYAML, "print `FORMAT`: only yaml"
	format.Hidden = true
	parts := addParts(cmd, "export")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if c.output != formatYAML {
			return usagef("--output %s: want yaml", c.output)
		}
		if err := checkParts(*parts); err != nil {
			return err
		}
		c.output = formatText
		return run(cmd, c, "", writeExport, func(ctx context.Context, client *admin.Client) (*export.State, error) {
			return readState(ctx, client, *parts)
		})
	}
	return cmd
}

func writeExport(p *page, state *export.State) {
	file, warnings, err := state.YAML()
	if err != nil {
		p.failed("export", err.Error())
	}
	p.warnings = append(p.warnings, warnings...)
	p.text.WriteString(file) // it is escaped already
}

func addParts(cmd *cobra.Command, verb string) *[]string {
	parts := cmd.Flags().StringSlice("only", export.Parts(), verb+" only these `PARTS`: topics, users (with all ACLs and quotas) or settings")
	cmd.Flag("only").DefValue = strings.Join(export.Parts(), ",") // not a list in brackets
	completeFlag(cmd, "only", words(export.Parts()...))
	return parts
}

func checkParts(parts []string) error {
	if len(parts) == 0 || slices.ContainsFunc(parts, func(part string) bool { return !slices.Contains(export.Parts(), part) }) {
		return usagef("--only %q: want some of %s", strings.Join(parts, ","), strings.Join(export.Parts(), ","))
	}
	return nil
}

func readState(ctx context.Context, client *admin.Client, parts []string) (*export.State, error) {
	state, err := export.Read(ctx, client, parts)
	failure, failed := errors.AsType[*export.PartError](err)
	if !failed || len(parts) == 1 || ctx.Err() != nil {
		return state, err
	}
	others := slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return part == failure.Part })
	return nil, fmt.Errorf("%w; to do without them, write --only %s", err, strings.Join(others, ","))
}
