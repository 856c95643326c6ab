package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

func copyACLs(c *connection) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "copy-acls --source-config FILE", Short: "Copy the source's ACLs and quotas, once",
		Long: `kaas mirror copy-acls lists the ACLs and quotas that only the source has, and then adds them here.

It removes nothing, keeps limits that are set here, and names the SCRAM users that need a password here. It needs
no mirror: the command connects to both clusters. On the source it needs Describe and DescribeConfigs on the cluster.
For later changes and revocations, see --follow-acls of kaas mirror create.

It lists what kaas refuses, such as an ACL for a host name, and withholds each ALLOW that an uncopied DENY overlaps.
It copies the rest, and then exits with 1, also in a dry run.`,
		Example: `Review the changes, then make them:
  kaas mirror copy-acls --source-config old.properties --dry-run
  kaas mirror copy-acls --source-config old.properties`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			properties, err := readRemoteConfig(cmd, c, "source")
			if err != nil {
				return err
			}
			return c.session(func(ctx context.Context, client *admin.Client) error {
				ctx, cancel := context.WithTimeout(ctx, c.timeout)
				defer cancel()
				source, err := connectRemote(ctx, properties, c.process.Dial, "source")
				if err != nil {
					return err
				}
				defer source.Close()
				plan, err := client.PlanACLCopy(ctx, admin.New(source, c.timeout))
				if err != nil {
					return err
				}
				if c.output == formatText {
					if err := printResult(cmd, c, "", writeACLPlan, plan); err != nil {
						return err
					}
				}
				if !dryRun {
					if err := client.CopyACLs(ctx, plan); err != nil {
						return fmt.Errorf("%w; repeat the command to add the rest", err)
					}
				}
				return printResult(cmd, c, "", writeACLCopy, plan)
			})
		},
	}
	addSourceConfig(cmd)
	addDryRun(cmd.Flags(), &dryRun)
	return cmd
}

func writeACLPlan(p *page, plan *admin.ACLCopy) {
	for _, rule := range plan.ACLs {
		p.linef("+ %s %s", rule.Principal, users.Text(rule))
	}
	for _, q := range plan.Quotas {
		for _, key := range slices.Sorted(maps.Keys(q.Limits)) {
			p.linef("+ %s %s=%s", q.Entity, key, cell(q.Limits[key]))
		}
	}
}

func writeACLCopy(p *page, plan *admin.ACLCopy) {
	p.warnings = plan.Warnings
	for _, skipped := range plan.Skipped {
		p.linef("not copied: %s: %s", skipped.Name, skipped.Reason)
	}
	if len(plan.Skipped) > 0 {
		p.failed("the copy is incomplete", "correct what is not copied on the source and repeat the command, or create replacements here")
	}
	if added := counted(len(plan.ACLs), "ACL") + " and " + counted(len(plan.Quotas), "quota"); plan.Done {
		p.linef("added %s", added)
	} else {
		p.linef("would add %s (dry run)", added)
	}
	if len(plan.NeedPassword) > 0 {
		p.linef("users that need a password here (kaas users add): %s", strings.Join(plan.NeedPassword, ", "))
	}
}
