package cli

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

const resyncQuestion = "Replace these topics with new copies of the source?"

func resyncMirror(c *connection) *cobra.Command {
	var (
		empty, all, yes, dryRun bool
		matching                *patterns
	)
	cmd := &cobra.Command{
		Use: "resync NAME [TOPIC...]", Short: "Replace blocked or failed topics with a new copy",
		Long: `kaas mirror resync soft-deletes topics here, and copies them again from the source.

The old topics keep their records for seven days, and kaas topics list --deleted shows them. Restart their consumers:
the new topics have new ids.

--all is for a failback. It lists the records that only this cluster has, and asks for a confirmation. Without a
terminal it needs --yes.`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case all && empty:
				return usagef("--all and --empty exclude each other")
			case all:
				return mirrorAndTopics("all", &all)(cmd, args)
			}
			return mirrorAndTopics("empty", &empty)(cmd, args)
		},
		ValidArgsFunction: c.completeMirror,
		RunE: func(cmd *cobra.Command, args []string) error {
			topics, err := matchMirrorTopics(matching, args[0], args[1:])
			if err != nil {
				return err
			}
			if all {
				return resyncAll(cmd, c, args[0], yes, dryRun)
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				if empty {
					return client.ResyncEmpty(ctx, args[0], dryRun)
				}
				return client.ResyncTopics(ctx, args[0], topics, dryRun)
			})
		},
	}
	cmd.Flags().BoolVar(&empty, "empty", false, "replace all blocked topics without records")
	cmd.Flags().BoolVar(&all, "all", false, "replace all blocked and failed topics, after a confirmation")
	cmd.Flags().BoolVar(&yes, "yes", false, "with --all or --regex, do not ask for the confirmation")
	addDryRun(cmd.Flags(), &dryRun)
	matching = addPatterns(cmd, c, "topic").confirmed(resyncQuestion)
	return cmd
}

func resyncAll(cmd *cobra.Command, c *connection, name string, yes, dryRun bool) error {
	return c.session(func(ctx context.Context, client *admin.Client) error {
		plan, err := client.PlanResync(ctx, name)
		if err != nil {
			return err
		}
		asks := !yes && !dryRun && slices.ContainsFunc(plan, func(r admin.Resync) bool { return r.Error == "" })
		if c.output == formatText || asks {
			if err := printResult(cmd, c, "results", writeLocalRecords, plan); err != nil {
				return err
			}
		}
		if asks && (c.output != formatText || !c.process.agrees(ctx, resyncQuestion)) {
			return errors.New("nothing was changed: save the records that you need, and confirm with --yes")
		}
		client.ResyncPlanned(ctx, name, plan, dryRun)
		return printResult(cmd, c, "results", func(p *page, plan []admin.Resync) {
			for _, r := range plan {
				writeOutcomes(p, []admin.Outcome{r.Outcome})
			}
		}, plan)
	})
}

func writeLocalRecords(p *page, plan []admin.Resync) {
	if len(plan) == 0 {
		p.linef("no topic here needs a resync")
	}
	for _, r := range plan {
		if r.Error != "" {
			p.linef("%s: cannot be replaced", r.Name)
		} else if len(r.LocalRecords) == 0 {
			p.linef("%s: the source has all its records", r.Name)
		}
		for _, records := range r.LocalRecords {
			if records.Error != "" {
				p.linef("%s: partition %d has an unknown number of records only here: %s", r.Name, records.Partition, records.Error)
				continue
			}
			p.linef("%s: partition %d has %s only here, at offsets %d to %d",
				r.Name, records.Partition, counted(int(records.To-records.From), "record"), records.From, records.To-1)
		}
	}
}
