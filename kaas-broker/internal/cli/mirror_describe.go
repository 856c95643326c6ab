package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

const watchInterval = 2 * time.Second

func listMirrors(c *connection) *cobra.Command {
	return &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List mirrors (the default)", Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return run(cmd, c, "mirrors", writeMirrorList, func(ctx context.Context, client *admin.Client) ([]adminapi.MirrorStatus, error) {
				return client.Mirrors(ctx, "")
			})
		},
	}
}

func writeMirrorList(p *page, mirrors []adminapi.MirrorStatus) {
	var rows [][]any
	for _, s := range mirrors {
		rows = append(rows, []any{s.Name, s.State, len(s.Topics), shortCount(s.Lag()), shortDuration(s.LagSeconds), s.BootstrapServers})
		if s.SourceError != "" {
			p.warnings = append(p.warnings, s.Name+": "+s.SourceError)
		} else if n := countTopics(&s, s.State); display.MirrorUrgency(s.State) >= display.MirrorUrgency(adminapi.StateStalled) {
			p.warnings = append(p.warnings, fmt.Sprintf("%[1]s: %[2]s %[3]s; kaas mirror describe %[1]s says why", s.Name, counted(n, "topic"), s.State))
		}
	}
	p.table("MIRROR STATE TOPICS LAG BEHIND SOURCE", rows)
}

func describeMirror(c *connection) *cobra.Command {
	var watch, groups bool
	cmd := &cobra.Command{
		Use: "describe NAME", Short: "Show the state and lag of a mirror's topics or groups", SuggestFor: []string{"show", "get", "status", "watch"},
		Long: `kaas mirror describe shows how far a mirror is, and what needs attention.

LAG counts the records still to copy; a dash means that their number is unknown.
BEHIND is the age of the copy, so it grows while the source is unreachable;
during the first copy it counts from the start. A group can move when it is current: it has stopped on the source, and
has the same offsets here. With --watch, -o json prints one line for each update.`,
		Args: oneName("mirror"), ValidArgsFunction: firstArgument(c.completeMirror),
		RunE: func(cmd *cobra.Command, args []string) error {
			table := writeMirrorTopics
			if groups {
				table = writeMirrorGroups
			}
			write := func(p *page, s *adminapi.MirrorStatus) {
				writeMirrorSummary(p, s)
				p.paragraph()
				table(p, s)
			}
			if watch {
				return watchMirror(c, args[0], write)
			}
			return run(cmd, c, "", write, func(ctx context.Context, client *admin.Client) (*adminapi.MirrorStatus, error) {
				return client.Mirror(ctx, args[0])
			})
		},
	}
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "update every two seconds, until Ctrl-C or until the mirror is promoted")
	cmd.Flags().BoolVar(&groups, "groups", false, "show the groups instead of the topics")
	return cmd
}

func watchMirror(c *connection, name string, write func(*page, *adminapi.MirrorStatus)) error {
	return c.session(func(ctx context.Context, client *admin.Client) error {
		out := screen{out: c.process.Stdout}
		err := client.WatchMirror(ctx, name, watchInterval, func(s *adminapi.MirrorStatus) (bool, error) {
			done := s.State == adminapi.StatePromoted
			if c.output == formatJSON {
				return done, json.NewEncoder(printable.JSON(c.process.Stdout)).Encode(s)
			}
			// A terminal may be too small for all topics.
			slices.SortStableFunc(s.Topics, func(a, b adminapi.MirrorTopic) int {
				return cmp.Compare(display.MirrorUrgency(b.State), display.MirrorUrgency(a.State))
			})
			var p page
			write(&p, s)
			return done, out.show(p.text.String())
		})
		if ctx.Err() != nil {
			return nil //nolint:nilerr // Ctrl-C is how a watch ends
		}
		return err
	})
}

func writeMirrorSummary(p *page, s *adminapi.MirrorStatus) {
	var states []string
	for _, state := range adminapi.MirrorStates() {
		if n := countTopics(s, state); n > 0 {
			states = append(states, fmt.Sprintf("%d %s", n, state))
		}
	}
	rows := [][]any{
		{"Mirror:", fmt.Sprintf("%s (%s)", s.Name, s.State)},
		{"Source:", fmt.Sprintf("%s (cluster %s)", s.BootstrapServers, s.SourceClusterID)},
	}
	add := func(label, text string) {
		if text != "" {
			rows = append(rows, []any{label, text})
		}
	}
	add("Options:", optionsText(s))
	add("Topics:", strings.Join(states, ", "))
	add("Progress:", mirrorProgressText(s))
	add("Group offsets:", offsetsText(s))
	if s.FollowACLs && s.ACLsAgeSeconds != adminapi.Unknown {
		add("ACLs, quotas:", fmt.Sprintf("followed %s ago", shortDuration(s.ACLsAgeSeconds)))
	}
	add("Rehearsals:", rehearsalsText(s.Clones))
	add("Problem:", s.SourceError)
	for _, warning := range s.Warnings {
		add("Warning:", warning)
	}
	p.table("", rows)
}

func countTopics(s *adminapi.MirrorStatus, state adminapi.MirrorState) (n int) {
	for _, t := range s.Topics {
		if t.State == state {
			n++
		}
	}
	return n
}

// optionsText lists the options that differ from their defaults.
func optionsText(s *adminapi.MirrorStatus) string {
	var flags []string
	values := admin.MirrorOptions(s)
	for _, p := range mirrorPatterns {
		if values[p.key] != p.initial {
			flags = append(flags, fmt.Sprintf("--%s '%s'", p.flag, values[p.key]))
		}
	}
	if s.MaxBytesPerSecond > 0 {
		flags = append(flags, fmt.Sprintf("--max-bytes-per-second %d", s.MaxBytesPerSecond))
	}
	if s.FollowACLs {
		flags = append(flags, "--"+flagFollowACLs)
	}
	return strings.Join(flags, " ")
}

func mirrorProgressText(s *adminapi.MirrorStatus) string {
	copying := countTopics(s, adminapi.StateCopying)+countTopics(s, adminapi.StatePromoting) > 0
	switch {
	case s.SourceError != "":
		return ""
	case s.State == adminapi.StateMirroring && countTopics(s, adminapi.StateMirroring) > 0 && s.LagSeconds >= 0:
		return "caught up " + shortDuration(s.LagSeconds) + " ago"
	case !copying || s.LagRecords <= 0 || s.CopiedRecords < 0:
		return ""
	}
	total := s.CopiedRecords + s.LagRecords
	text := fmt.Sprintf("%d%% of %s records", int(100*float64(s.CopiedRecords)/float64(total)), shortCount(total))
	if s.RecordsPerSecond >= 0 {
		text += fmt.Sprintf(", %s records/s", shortCount(int64(s.RecordsPerSecond)))
	}
	if s.SecondsLeft < 0 {
		return text + ", time left unknown"
	}
	return text + ", about " + shortDuration(s.SecondsLeft) + " left"
}

func offsetsText(s *adminapi.MirrorStatus) string {
	if s.State == adminapi.StatePromoted {
		return ""
	}
	if !s.Synced && len(s.Groups) == 0 && s.OffsetsAgeSeconds < 0 {
		return "unknown until the source is read; earlier imports are kept"
	}
	text := counted(len(s.Groups), "group")
	if s.OffsetsAgeSeconds >= 0 {
		text += ", " + shortDuration(s.OffsetsAgeSeconds) + " old"
	}
	if s.OffsetsNote != "" {
		text += "; " + s.OffsetsNote
	}
	return text
}

func writeMirrorTopics(p *page, s *adminapi.MirrorStatus) {
	var rows [][]any
	skipped := map[string][]string{}
	for _, t := range s.Topics {
		if t.State == adminapi.StatePromoted {
			t.LagRecords, t.LagSeconds = adminapi.Unknown, adminapi.Unknown
		}
		note := t.Note
		if note == "" && t.State == adminapi.StateCopying && t.SecondsLeft > 0 {
			note = "about " + shortDuration(t.SecondsLeft) + " left"
		}
		rows = append(rows, []any{t.Name, t.State, shortCount(t.Lag()), shortDuration(t.LagSeconds), note})
		for _, key := range t.SkippedSettings {
			skipped[key] = append(skipped[key], t.Name)
		}
	}
	p.table("TOPIC STATE LAG BEHIND NOTE", rows)
	if len(skipped) > 0 {
		p.paragraph()
	}
	for _, key := range slices.Sorted(maps.Keys(skipped)) {
		p.linef("Setting not copied: %s (%s)", key, firstAndCount(skipped[key]))
	}
}

func writeMirrorGroups(p *page, s *adminapi.MirrorStatus) {
	var rows [][]any
	for _, g := range s.Groups {
		rows = append(rows, []any{g.Name, g.State, g.Partitions, g.Note})
	}
	p.table("GROUP STATE PARTITIONS NOTE", rows)
}

// shortCount formats a count as 81.2M, and an unknown one as "".
func shortCount(n int64) string {
	switch {
	case n < 0:
		return ""
	case n < 10_000:
		return strconv.FormatInt(n, 10)
	default:
		return strings.NewReplacer(" ", "", "B", "").Replace(display.Bytes(n))
	}
}

// shortDuration formats seconds in one unit, and an unknown time as "".
func shortDuration(seconds float64) string {
	const minute, hour, day = 60, 3600, 86400
	switch {
	case seconds < 0:
		return ""
	case seconds < 10:
		return fmt.Sprintf("%.1fs", seconds)
	case seconds < 2*minute:
		return fmt.Sprintf("%.0fs", seconds)
	case seconds < 2*hour:
		return fmt.Sprintf("%.0fm", seconds/minute)
	case seconds < 2*day:
		return fmt.Sprintf("%.0fh", seconds/hour)
	default:
		return fmt.Sprintf("%.0fd", seconds/day)
	}
}
