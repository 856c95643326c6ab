package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

const promoteHelp = `kaas mirror promote makes mirrored topics writable, and stops copying them. That cannot be undone.

Stop the topics' clients on the source first. The promotion waits until records and group offsets match the source and
have not changed for ten seconds, and then promotes all named topics together. The command says what it waits for.
It waits without a limit unless --timeout is given. The promotion goes on if the command ends; --cancel ends it.

It first prints the findings of kaas mirror check. To leave behind what cannot be stopped, repeat the command with
--exclude-topics or --exclude-groups. An excluded topic stays read-only, and keeps following the source.

--force does not ask the source. Records that were not copied are missing here, and open transactions are aborted.`

func promoteMirror(c *connection) *cobra.Command {
	var (
		promotion   admin.Promotion
		all, cancel bool
		matching    *patterns
	)
	cmd := &cobra.Command{
		Use: "promote NAME [TOPIC...]", Short: "Make mirrored topics writable, for good", Long: promoteHelp,
		SuggestFor: []string{"failover", "cutover"},
		Example: `Move one application, or take over from a source that is lost:
  kaas mirror promote old orders payments
  kaas mirror promote old --all --force`,
		Args: func(cmd *cobra.Command, args []string) error {
			return mirrorAndTopics("all", new(all || cancel && len(args) == 1))(cmd, args)
		},
		ValidArgsFunction: c.completeMirror,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case cancel && promotion.Force:
				return usagef("--cancel and --force exclude each other")
			case cancel && promotion.ExcludeTopics+promotion.ExcludeGroups != "":
				return usagef("--cancel takes no exclusions")
			case !all && promotion.ExcludeTopics != "":
				return usagef("--exclude-topics needs --all")
			case cancel:
				matching.question = "" // a cancellation loses nothing
			}
			topics, err := matchMirrorTopics(matching, args[0], args[1:])
			if err != nil {
				return err
			}
			promotion.Mirror, promotion.Topics = args[0], topics
			if cancel {
				return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
					return client.CancelPromotion(ctx, promotion)
				})
			}
			return runPromotion(cmd, c, promotion)
		},
	}
	flags := cmd.Flags()
	flags.BoolVar(&all, "all", false, "promote all topics, and copy nothing more")
	flags.BoolVar(&promotion.Force, "force", false, "do not wait for the source, and lose what has not been copied")
	flags.BoolVar(&cancel, "cancel", false, "end a promotion that is still waiting; without topics, all of them")
	flags.StringVar(&promotion.ExcludeTopics, "exclude-topics", "", "with --all, leave out the topics that match `REGEX`")
	flags.StringVar(&promotion.ExcludeGroups, "exclude-groups", "", "do not wait for the groups that match `REGEX`")
	completeFlag(cmd, "exclude-topics", cobra.NoFileCompletions)
	completeFlag(cmd, "exclude-groups", cobra.NoFileCompletions)
	addDryRun(flags, &promotion.DryRun)
	matching = addPatterns(cmd, c, "topic").confirmed("Promote these topics?")
	return cmd
}

func matchMirrorTopics(matching *patterns, mirror string, args []string) ([]string, error) {
	return matching.resolve(args, func(client *admin.Client, ctx context.Context) ([]string, error) {
		return client.MirrorTopics(ctx, mirror)
	})
}

func runPromotion(cmd *cobra.Command, c *connection, promotion admin.Promotion) error {
	if err := cmp.Or(checkPattern("exclude-topics", promotion.ExcludeTopics), checkPattern("exclude-groups", promotion.ExcludeGroups)); err != nil {
		return err
	}
	promotion.Warn = func(f adminapi.Finding) { c.process.notice(cmd)("warning: " + findingLine(f)) }
	return c.session(func(ctx context.Context, client *admin.Client) error {
		if cmd.Flags().Changed("timeout") {
			var stop context.CancelFunc
			ctx, stop = context.WithTimeout(ctx, c.timeout)
			defer stop()
		}
		results, err := client.Promote(ctx, promotion, reportWaits(c.process.Stderr))
		if err != nil {
			return err
		}
		return printResult(cmd, c, "results", writePromoted, results)
	})
}

// Bounds on what a waiting promotion prints.
const (
	maxWaitLines    = 10
	minWaitInterval = 2 * time.Second
)

// reportWaits returns a function that prints what topics wait for, whenever that changes.
func reportWaits(out io.Writer) func([]adminapi.MirrorTopic) {
	last, next := "", time.Now().Add(time.Second) // a fast promotion prints nothing
	return func(topics []adminapi.MirrorTopic) {
		var p page
		writeWaits(&p, topics)
		if text := p.text.String(); text != last && time.Now().After(next) {
			last, next = text, time.Now().Add(minWaitInterval)
			fmt.Fprint(out, text)
		}
	}
}

// writeWaits writes one line for all topics that have the same reason.
func writeWaits(p *page, topics []adminapi.MirrorTopic) {
	var reasons []string
	names := map[string][]string{}
	for _, t := range topics {
		reason := cmp.Or(t.Note, string(t.State))
		if names[reason] = append(names[reason], t.Name); len(names[reason]) == 1 {
			reasons = append(reasons, reason)
		}
	}
	for _, reason := range reasons[:min(len(reasons), maxWaitLines)] {
		p.linef("%s: waiting: %s", firstAndCount(names[reason]), reason)
	}
	if len(reasons) > maxWaitLines {
		p.linef("more topics are waiting; kaas mirror describe shows all")
	}
}

func firstAndCount(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return fmt.Sprintf("%s and %d more", names[0], len(names)-1)
}

func writePromoted(p *page, topics []admin.PromotedTopic) {
	if len(topics) == 0 {
		p.linef("the mirror has no topics")
	}
	var onSource []string
	for _, t := range topics {
		onSource = append(onSource, t.GroupsOnSource...)
		switch {
		case t.LastKnown != nil && t.Done:
			p.linef("%s: promoted by force; %s", t.Name, lastKnownLag(t.LastKnown))
		case t.LastKnown != nil:
			p.linef("%s: would be promoted by force (dry run); %s", t.Name, lastKnownLag(t.LastKnown))
		case t.Done:
			p.linef("%s: promoted; %s", t.Name, comparedWithSource(&t))
		default:
			writeOutcomes(p, []admin.Outcome{t.Outcome})
			continue
		}
		p.warnings = append(p.warnings, t.Warnings...)
	}
	slices.Sort(onSource)
	for _, group := range slices.Compact(onSource) {
		p.warnings = append(p.warnings, "group "+group+" still has members on the source, which get no records that are written here; move them")
	}
}

func comparedWithSource(t *admin.PromotedTopic) string {
	groups := max(t.Groups-len(t.GroupsAhead)-len(t.GroupsExcluded), 0)
	text := fmt.Sprintf("%s and %s match the source", counted(t.Partitions, "partition"), counted(groups, "group"))
	if t.Unverified {
		text = "its offsets equal the source's, but its records are not verified, because the source reports no topic id"
	}
	if len(t.GroupsAhead) > 0 {
		text += "; local groups that are ahead of it: " + strings.Join(t.GroupsAhead, ", ")
	}
	if len(t.GroupsExcluded) > 0 {
		text += "; excluded groups: " + strings.Join(t.GroupsExcluded, ", ")
	}
	return text
}

func lastKnownLag(p *adminapi.Progress) string {
	text := "its lag is unknown"
	if p.LagRecords >= 0 {
		text = "last known lag: " + counted(int(p.LagRecords), "record")
	}
	if p.LagSeconds >= 0 {
		text += ", " + shortDuration(p.LagSeconds) + " behind"
	}
	if p.LagRecords >= 0 {
		text += "; what the source has received since is unknown"
	}
	return text
}
