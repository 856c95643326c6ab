package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/push"
)

const (
	flagTargetConfig = "target-config"
	flagNewOffsets   = "new-offsets"
	flagAcceptGaps   = "accept-gaps"
)

func pushMirror(c *connection) *cobra.Command {
	var o push.Options
	cmd := &cobra.Command{
		Use: "push --target-config FILE", Short: "Copy to Kafka what only kaas has, to undo a migration", SuggestFor: []string{"back", "reverse"},
		Long: `kaas mirror push copies the records, topics, partitions, topic settings and group offsets that the target lacks.

It needs no mirror: the command connects to both clusters, and stores nothing. It writes only if all checks pass,
deletes nothing, and can be interrupted and repeated. It ends when all is copied and kaas has been quiet for 10 seconds.

Records keep their offsets. Abort markers take the offsets that have no committed record, which needs Alter on the
target cluster. Where that is not possible, the partition stops, unless --new-offsets matches its topic.

The command fails if applications would miss records on the target, because its retention has deleted them or may do so
at once, or because a group is further ahead there. --accept-gaps makes that a warning.

On kaas it needs Read and DescribeConfigs on the topics, and Describe on the groups. On the target it needs Read, Write
and DescribeConfigs on the topics, Read on the groups, and Write on the transactional id. To change topics there, it
needs Create, Alter or AlterConfigs on them. --timeout limits how long an error is retried.`,
		Example: `Review the copy, keep Kafka close behind, and finish after the clients have stopped:
  kaas mirror push --target-config old.properties --dry-run
  kaas mirror push --target-config old.properties --follow
  kaas mirror push --target-config old.properties`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := readPushOptions(cmd, c, &o); err != nil {
				return err
			}
			properties, err := readRemoteConfig(cmd, c, "target")
			if err != nil {
				return err
			}
			return runPush(cmd, c, o, properties)
		},
	}
	flags := cmd.Flags()
	flags.String(flagTargetConfig, "", "read the target's Kafka client properties, with bootstrap.servers, from `FILE`")
	for _, p := range mirrorPatterns {
		flags.String(p.flag, p.initial, p.usage)
		completeFlag(cmd, p.flag, cobra.NoFileCompletions)
	}
	flags.String(flagNewOffsets, "", "give new offsets, and no markers, to the topics that match `REGEX`")
	flags.String(flagAcceptGaps, "", "let applications miss records of the topics that match `REGEX`")
	flags.StringVar(&o.TransactionalID, "transactional-id", "kaas-mirror-push", "take the producer id from the transactional `ID`; always use the same for a topic")
	completeFlag(cmd, flagNewOffsets, cobra.NoFileCompletions)
	completeFlag(cmd, flagAcceptGaps, cobra.NoFileCompletions)
	completeFlag(cmd, "transactional-id", cobra.NoFileCompletions)
	flags.BoolVar(&o.Follow, "follow", false, "keep copying until interrupted")
	addDryRun(flags, &o.DryRun)
	return cmd
}

func readPushOptions(cmd *cobra.Command, c *connection, o *push.Options) error {
	for _, p := range []struct {
		flag     string
		compiled **regexp.Regexp
	}{
		{"topics", &o.Topics},
		{"exclude-topics", &o.ExcludeTopics},
		{"groups", &o.Groups},
		{flagNewOffsets, &o.NewOffsets},
		{flagAcceptGaps, &o.AcceptGaps},
	} {
		pattern := cmd.Flag(p.flag).Value.String()
		err := checkPattern(p.flag, pattern)
		if err == nil {
			*p.compiled, err = adminapi.CompilePattern(pattern)
		}
		if err != nil {
			return err
		}
	}
	switch o.Timeout = c.timeout; {
	case o.Follow && o.DryRun:
		return usagef("--follow and --dry-run exclude each other")
	case o.TransactionalID == "":
		return usagef("--transactional-id must not be empty")
	}
	return checkOutput(c.output)
}

func runPush(cmd *cobra.Command, c *connection, o push.Options, properties string) error {
	ctx, stop := c.process.interruptible()
	defer stop()
	connecting, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	kaas, err := c.connect(connecting)
	if err != nil {
		return err
	}
	defer kaas.Close()
	target, err := connectRemote(connecting, properties, c.process.Dial, "target")
	if err != nil {
		return err
	}
	defer target.Close()

	stderr := &sharedLine{process: c.process}
	stderr.notice(cmd, workingOn(target.OptValue(kgo.SeedBrokers).([]string)))
	o.Notice = func(text string) { stderr.notice(cmd, text) }
	copier := push.New(o)
	stopProgress := stderr.showProgress(copier.Progress)
	report, err := copier.Run(ctx, kaas, target)
	stopProgress()
	if errors.Is(err, context.Canceled) {
		if err = errors.New("interrupted; the command can be repeated, and continues where it has stopped"); o.Follow && report != nil {
			err = nil
		}
	}
	if report == nil {
		return err
	}
	return cmp.Or(err, printResult(cmd, c, "", func(p *page, r *push.Report) { writePush(p, r, o.DryRun) }, report))
}

// sharedLine lets notices from any goroutine interrupt a line of progress. Unlike showProgressAt,
// it never waits for the display, so a notice may come while its activity is locked.
type sharedLine struct {
	process *Process
	mu      sync.Mutex
}

func (s *sharedLine) showProgress(activity func() string) (stop func()) {
	if isTerminal(s.process.Stderr) { // a file takes concurrent writes
		return showChangingProgress(s.process.Stderr, activity)
	}
	return showChangingProgress(s, activity)
}

func (s *sharedLine) Write(line []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.process.Stderr.Write(line)
}

func (s *sharedLine) notice(cmd *cobra.Command, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if isTerminal(s.process.Stderr) {
		fmt.Fprint(s.process.Stderr, "\r\x1b[K")
	}
	s.process.notice(cmd)(text)
}

func writePush(p *page, r *push.Report, dryRun bool) {
	var (
		topics, groups [][]any
		records        int64
		changed        int
	)
	for _, t := range r.Topics {
		offsets := "same"
		if t.NewOffsets {
			offsets = "new"
		}
		if p.failed(t.Name, t.Error) {
			offsets = "stopped"
		}
		topics, records = append(topics, []any{t.Name, t.Partitions, t.Records, t.Markers, t.Left, offsets, topicChanges(t)}), records+t.Records
	}
	for _, g := range r.Groups {
		p.failed("group "+g.Name, g.Error)
		groups, changed = append(groups, []any{g.Name, g.Partitions, g.Changed}), changed+min(g.Changed, 1)
	}
	if !r.Written && !dryRun {
		p.failures = append(p.failures, "nothing was written")
		return
	}
	p.table("TOPIC PARTITIONS RECORDS MARKERS LEFT OFFSETS CHANGES", topics)
	if len(groups) > 0 {
		p.paragraph()
		p.table("GROUP PARTITIONS CHANGED", groups)
	}
	p.paragraph()
	switch summary := counted(int(records), "record") + " and the offsets of " + counted(changed, "group"); {
	case dryRun:
		p.linef("would copy %s (dry run)", summary)
	case r.Complete:
		p.linef("copied %s; the target is up to date", summary)
	default:
		p.linef("copied %s; the copy is not complete until kaas mirror push succeeds without --follow", summary)
	}
}

func topicChanges(t push.TopicReport) string {
	var changes []string
	if t.Created {
		changes = append(changes, "new topic")
	}
	if t.ReplicationFactor > 1 {
		changes = append(changes, fmt.Sprint("replication factor ", t.ReplicationFactor))
	}
	if t.AddedPartitions > 0 {
		changes = append(changes, counted(t.AddedPartitions, "new partition"))
	}
	for _, key := range slices.Sorted(maps.Keys(t.Settings)) {
		changes = append(changes, key+"="+t.Settings[key])
	}
	return strings.Join(changes, ", ")
}
