package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/topicrestore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remotestore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/restore"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

const topicsRestoreHelp = `kaas topics restore brings back topics, with their records and settings. A topic that has taken the name
is replaced if it never had a record. Retention and compaction of a restored topic are paused until you
remove its setting kaas.cleanup.paused.

Without --backup and --from, it undeletes one soft-deleted topic. kaas soft-deletes a topic when its
KafkaTopic resource is deleted, or when a client deletes a topic that a manifest declares.
Any other deletion through Kafka's API, as by kaas topics delete, is final unless
the brokers set kaas.topic.soft.delete.ms. The client needs Create on the topic, and Alter and
DescribeConfigs on the cluster.

With --backup or --from, it copies topics from a backup into the running cluster. TOPIC=NEW gives a topic
another name. Run it as the brokers' user, with their volumes mounted at the same paths. --backup runs restic,
which reads its own variables, such as RESTIC_REPOSITORY. The client needs the ACLs of kaas topics clone
--snapshot. --timeout limits each request.

Only the named topics are fetched, and every batch in them is verified. They show the same instant, and appear
one by one. A dry run fetches no records, and lists no groups.`

type restoreFlags struct {
	id, backup, host, remoteStorage string
	from, volumes                   []string
	options                         topicrestore.Options
	matching                        *patterns
}

// backupOnlyFlags have no meaning for a soft-deleted topic.
var backupOnlyFlags = []string{"host", "groups", "groups-only", "volume", "remote-storage", "allow-gaps", "regex"}

func restoreTopics(c *connection, p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "restore TOPIC[=NEW]...", Short: "Bring back a soft-deleted topic, or topics from a backup (kaas only)", SuggestFor: []string{"undelete"},
		Long: topicsRestoreHelp,
		Example: `See what can be undeleted, and undelete it:
  kaas topics list --deleted
  kaas topics restore orders

Restore two topics from the latest backup, one of them under a new name:
  kaas topics restore orders visits=visits-old --backup latest --groups`,
	}
	var f restoreFlags
	flags := cmd.Flags()
	flags.StringVar(&f.id, "id", "", "choose the soft-deleted topic with this `ID`, if several had the name")
	flags.StringVar(&f.backup, "backup", "", "read restic's `BACKUP`: latest, an ID, or the last one before a time or an age such as 2d")
	flags.StringVar(&f.host, "host", "", "choose among the backups of restic's `HOST`, if the repository has several")
	flags.StringArrayVar(&f.from, "from", nil, "read a fetched copy of a snapshot; name its `DIR` of each volume")
	flags.BoolVar(&f.options.Groups, "groups", false, "also set the offsets of consumer and share groups")
	flags.BoolVar(&f.options.GroupsOnly, "groups-only", false, "only set the offsets that groups lack in topics that are restored already")
	flags.StringArrayVar(&f.volumes, "volume", nil, "put the partitions of a volume on another one, as `OLD=NEW`; may be repeated")
	flags.StringVar(&f.remoteStorage, "remote-storage", "", "copy remote records within the brokers' store at `URL`")
	flags.BoolVar(&f.options.AllowGaps, "allow-gaps", false, "start a partition after its missing remote records")
	addDryRun(flags, &f.options.DryRun)
	f.matching = addPatterns(cmd, c, "topic")
	return topicVerb(cmd, firstArgument(c.complete((*admin.Client).DeletedTopicNames)), func(names []string) error {
		if flags.Changed("backup") || flags.Changed("from") {
			return f.restoreFromBackup(cmd, c, p, names)
		}
		return f.undelete(cmd, c, names)
	})
}

func (f *restoreFlags) undelete(cmd *cobra.Command, c *connection, names []string) (err error) {
	if i := slices.IndexFunc(backupOnlyFlags, cmd.Flags().Changed); i >= 0 {
		return usagef("--%s needs --backup or --from", backupOnlyFlags[i])
	}
	if strings.Contains(names[0], "=") {
		return usagef("%s: a new name needs --backup or --from", names[0])
	}
	if err := noArguments(cmd, names[1:]); err != nil {
		return err
	}
	var id uuid.UUID
	if cmd.Flags().Changed("id") {
		if id, err = admin.ParseTopicID(f.id); err != nil {
			return usagef("--id %s: want an id as kaas topics list --deleted prints it", f.id)
		}
	}
	return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
		return client.RestoreTopic(ctx, names[0], id, f.options.DryRun)
	})
}

func (f *restoreFlags) restoreFromBackup(cmd *cobra.Command, c *connection, p *Process, arguments []string) error {
	choice, err := f.parse(cmd, arguments)
	if err != nil {
		return err
	}
	o := f.options
	o.Open, o.Report = p.OpenFS, p.notice(cmd)
	o.Progress = func(state func() string) func() { return p.showState(cmd, state) }
	o.ShareFiles = func() { _, _ = p.ActAsBroker(&config.Config{Storage: config.Storage{GroupAccess: true}}) } // for its umask
	if f.remoteStorage != "" {
		o.OpenStore = func(ctx context.Context, shared bool) (remote.Store, error) {
			return remotestore.Open(ctx, f.remoteStorage, shared, p.OpenRemoteStore)
		}
	}
	if f.matching.enabled {
		if o.Topics, err = f.matchTopics(p, o, choice); err != nil {
			return p.explainTopicRestore(cmd, err)
		}
	}
	var outcomes []admin.Outcome
	err = c.session(func(ctx context.Context, client *admin.Client) error {
		backup, closeBackup, err := f.open(ctx, p, o, choice)
		if err == nil {
			defer closeBackup()
			outcomes, err = topicrestore.Run(ctx, client, backup, o)
		}
		if errors.Is(err, context.Canceled) {
			return errors.New("interrupted; no topic is restored")
		}
		return err
	})
	var unprinted error
	if len(outcomes) > 0 {
		unprinted = printResult(cmd, c, "results", writeOutcomes, outcomes)
	}
	return cmp.Or(p.explainTopicRestore(cmd, err), unprinted)
}

// matchTopics reads the topics of the options as patterns, and returns their matches in the backup.
func (f *restoreFlags) matchTopics(p *Process, o topicrestore.Options, choice *topicrestore.Choice) ([]topicrestore.Topic, error) {
	var args []string
	for _, t := range o.Topics {
		if t.Source != t.Target {
			return nil, usagef("%s=%s: --regex cannot give topics new names", t.Source, t.Target)
		}
		args = append(args, t.Source)
	}
	o.Topics, o.Report = nil, func(string) {} // the restore itself names the backup
	names, err := f.matching.resolveAmong(args, func(ctx context.Context) ([]string, error) {
		backup, closeBackup, err := f.open(ctx, p, o, choice)
		if err != nil {
			return nil, err
		}
		defer closeBackup()
		return topicrestore.TopicNames(backup)
	})
	topics := make([]topicrestore.Topic, len(names))
	for i, name := range names {
		topics[i] = topicrestore.Topic{Source: name, Target: name}
	}
	return topics, err
}

// parse completes the options. The choice is nil with --from.
func (f *restoreFlags) parse(cmd *cobra.Command, arguments []string) (_ *topicrestore.Choice, err error) {
	changed, o := cmd.Flags().Changed, &f.options
	switch {
	case changed("backup") && changed("from"):
		return nil, usagef("--backup and --from exclude each other")
	case changed("id"):
		return nil, usagef("--id chooses a soft-deleted topic, so it cannot go with a backup")
	case changed("host") && changed("from"):
		return nil, usagef("--host needs --backup")
	case slices.Contains(f.from, ""):
		return nil, usagef("--from: name the snapshot's directory of each volume")
	}
	for _, argument := range arguments {
		source, target, renamed := strings.Cut(argument, "=")
		if !renamed {
			target = source
		}
		switch {
		case changed("from") && strings.Contains(argument, "/"): // no topic has a slash
			f.from = append(f.from, argument)
		case source == "" || target == "":
			return nil, usagef("%q: want TOPIC or TOPIC=NEW", argument)
		case slices.ContainsFunc(o.Topics, func(t topicrestore.Topic) bool { return t.Target == target }):
			return nil, usagef("two topics would get the name %s", target)
		default:
			o.Topics = append(o.Topics, topicrestore.Topic{Source: source, Target: target})
		}
	}
	if len(o.Topics) == 0 {
		return nil, someNames("topic")(cmd, nil)
	}
	if o.Volumes, err = parsePairs(f.volumes); err != nil {
		return nil, err
	}
	for old, renamed := range o.Volumes {
		if renamed == "" {
			return nil, usagef("--volume %s=: want OLD=NEW", old)
		}
	}
	if changed("from") {
		return nil, nil
	}
	choice, err := topicrestore.ParseChoice(f.backup, f.host, time.Now())
	if err != nil {
		return nil, usagef("--backup %s: %v", f.backup, err)
	}
	return &choice, nil
}

func (f *restoreFlags) open(ctx context.Context, p *Process, o topicrestore.Options, choice *topicrestore.Choice) (topicrestore.Backup, func(), error) {
	if choice == nil {
		dirs, closeAll, err := p.openSnapshotDirs(f.from)
		if err != nil {
			return nil, nil, err
		}
		backup, err := topicrestore.FromDirectories(dirs)
		if err != nil {
			closeAll()
		}
		return backup, closeAll, err
	}
	stop := o.Progress(func() string { return "reading the backup's index" })
	repository, err := topicrestore.OpenRepository(ctx, p.restic(), *choice, o.Topics)
	if stop(); err != nil {
		return nil, nil, err
	}
	o.Report("using restic's backup " + repository.ID())
	return repository, repository.Close, nil
}

func (p *Process) explainTopicRestore(cmd *cobra.Command, err error) error {
	if damage, is := errors.AsType[*restore.DamageError](err); is {
		p.noticeFindings(cmd, damage.Findings)
		return errors.New("the backup is incomplete or damaged, and no topic is restored: use another backup")
	}
	refused, several := errors.AsType[*topicrestore.RefusedError](err)
	if !several {
		return err
	}
	for _, refusal := range refused.Reasons {
		p.notice(cmd)(refusal.Error())
	}
	return exitError(exitFailed)
}
