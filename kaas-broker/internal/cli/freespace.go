package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/freespace"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const freeSpaceHelp = `Deletes a topic or a snapshot from a volume that is too full for brokers to start, or to delete it
themselves. Without a flag it lists the topics and snapshots, and the space that deleting each frees.
A file that a topic shares with a snapshot or a clone stays until both are deleted.

It works on the directories, as the brokers' user, and needs no free space. Brokers may be running.
The records are gone at once and cannot be restored; the active controller, or the next one,
finishes the deletion. After a failure, run it again.`

// directoryFlags are the broker's flags that say where its files are, with their variables.
var directoryFlags = []struct{ name, variable, usage string }{
	{"data-dir", "KAAS_DATA_DIR", "the brokers' data directory `DIR`"},
	{"cluster-dir", "KAAS_CLUSTER_DIR", "the brokers' cluster directory `DIR`"},
	{"log-dirs", "KAAS_LOG_DIRS", "the brokers' further volumes: `LIST` is NAME=PATH,..."},
	{"config", "KAAS_CONFIG", "read these from the brokers' properties `FILE`"},
}

type freeSpaceFlags struct {
	topic, snapshot string
	dryRun, force   bool
}

func freeSpaceCommand(p *Process) *cobra.Command {
	var f freeSpaceFlags
	cmd := &cobra.Command{
		Use: "free-space [--delete-topic NAME | --delete-snapshot NAME]", Short: "Delete a topic or a snapshot from a volume without any free space", Long: freeSpaceHelp,
		Example: `  kaas free-space --data-dir /var/lib/kaas
  kaas free-space --data-dir /var/lib/kaas --delete-topic clicks --dry-run
  kaas free-space --data-dir /var/lib/kaas --delete-snapshot nightly`,
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.validate(cmd); err != nil {
				return err
			}
			c, err := p.directories(cmd)
			if err != nil {
				return usageError{err}
			}
			var text page
			ctx, stop := p.interruptible()
			defer stop()
			err = f.run(ctx, c, p.OpenFS, &text)
			_, unwritten := io.WriteString(p.Stdout, text.text.String())
			p.warn(cmd, text.warnings)
			return cmp.Or(err, unwritten)
		},
	}
	for _, flag := range directoryFlags {
		cmd.Flags().String(flag.name, "", flag.usage+" (default: "+flag.variable+")")
	}
	cmd.Flags().StringVar(&f.topic, "delete-topic", "", "delete the topic with this `NAME` or id")
	cmd.Flags().StringVar(&f.snapshot, "delete-snapshot", "", "delete the snapshot with this `NAME`")
	cmd.Flags().BoolVar(&f.force, "force", false, "delete the topic even if it is tiered, or its KafkaTopic forbids that")
	addDryRun(cmd.Flags(), &f.dryRun)
	return cmd
}

func (f *freeSpaceFlags) validate(cmd *cobra.Command) error {
	topic, snapshot := cmd.Flags().Changed("delete-topic"), cmd.Flags().Changed("delete-snapshot")
	switch {
	case topic && snapshot:
		return usagef("use only one of --delete-topic and --delete-snapshot")
	case topic && f.topic == "":
		return usagef("--delete-topic needs the name of a topic")
	case snapshot:
		if err := snapshots.CheckName(f.snapshot); err != nil {
			return usageError{err}
		}
	}
	return nil
}

// directories reads where the brokers' files are. It leaves out the other variables: those of a pod
// are valid only with what the broker's platform adds.
func (p *Process) directories(cmd *cobra.Command) (*config.Config, error) {
	var in config.Input
	for _, flag := range directoryFlags {
		in.Environ = append(in.Environ, flag.variable+"="+p.variable(flag.variable))
		if given := cmd.Flag(flag.name); given != nil && given.Changed {
			in.Args = append(in.Args, "--"+flag.name+"="+given.Value.String())
		}
	}
	c, err := config.Load(in)
	if err == nil && c.DataDir == "" {
		return nil, errors.New("name the data directory with --data-dir")
	}
	return c, err
}

func (f *freeSpaceFlags) run(ctx context.Context, c *config.Config, open stores.Opener, text *page) error {
	directories, err := freespace.Open(c, open)
	if err != nil {
		return err
	}
	defer directories.Close()
	if !f.dryRun && f.snapshot+f.topic != "" {
		lock, err := directories.Lock(ctx)
		if err != nil {
			return err
		}
		defer lock.Close()
		_ = directories.FinishRemovals(ctx) // a failure there must not prevent this deletion
	}
	switch {
	case f.snapshot != "":
		return f.deleteSnapshot(ctx, directories, text)
	case f.topic != "":
		return f.deleteTopic(ctx, c, directories, text)
	default:
		return listSpace(ctx, directories, text)
	}
}

func listSpace(ctx context.Context, directories *freespace.Directories, text *page) error {
	topics, err := directories.Topics(func(*assignment.Topic) bool { return true })
	if err != nil {
		return err
	}
	var rows [][]any
	for _, t := range topics {
		state := string(t.State)
		if t.State == assignment.SoftDeleted {
			state = "soft-deleted"
		}
		rows = append(rows, []any{t.Name, admin.FormatTopicID(t.ID), state, known(t.Bytes), known(t.Exclusive)})
	}
	text.table("TOPIC ID STATE SIZE FREES", rows)
	all, err := directories.Snapshots(ctx, "")
	rows = nil
	for _, s := range all {
		rows = append(rows, []any{s.Name, s.Inventory.Created, s.Inventory.Expires, known(s.Bytes), known(s.Exclusive)})
	}
	if len(rows) > 0 {
		text.paragraph()
		text.table("SNAPSHOT CREATED EXPIRES SIZE FREES", rows)
	}
	return err
}

func (f *freeSpaceFlags) deleteSnapshot(ctx context.Context, directories *freespace.Directories, text *page) error {
	found, err := directories.Snapshots(ctx, f.snapshot)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return fmt.Errorf("there is no snapshot %s; kaas free-space lists all", f.snapshot)
	}
	s := found[0]
	if f.dryRun {
		text.linef("Would delete snapshot %s, and free %v.", s.Name, known(s.Exclusive))
	} else if err := directories.DeleteSnapshot(ctx, s); err != nil {
		return err
	} else {
		text.linef("Deleted snapshot %s, and freed %v.", s.Name, known(s.Exclusive))
	}
	if shared := s.Bytes - s.Exclusive; shared > 0 {
		text.linef("Topics or other snapshots keep the other %v.", known(shared))
	}
	return nil
}

func (f *freeSpaceFlags) deleteTopic(ctx context.Context, c *config.Config, directories *freespace.Directories, text *page) error {
	id, notID := admin.ParseTopicID(f.topic)
	topics, err := directories.Topics(func(t *assignment.Topic) bool { return t.Name == f.topic || notID == nil && t.ID == id })
	if err != nil {
		return err
	}
	if err := f.check(c, topics); err != nil {
		return err
	}
	t := topics[0]
	if f.dryRun {
		text.linef("Would delete topic %s with id %s, and free %v.", t.Name, admin.FormatTopicID(t.ID), known(t.Exclusive))
	} else if err := directories.Delete(ctx, t); err != nil {
		return err
	} else {
		text.linef("Deleted topic %s with id %s, and freed %v.", t.Name, admin.FormatTopicID(t.ID), known(t.Exclusive))
	}
	if t.State != assignment.Deleting {
		warning := "the deletion removes all records of " + t.Name + " for good"
		if topicconfig.Tiered(t.Config) {
			warning += ", also those in remote storage"
		}
		text.warnings = append(text.warnings, warning)
	}
	switch {
	case t.State == assignment.Deleting:
	case f.dryRun:
		text.linef("Groups would lose their offsets in it.")
	default:
		text.linef("Groups lose their offsets in it.")
	}
	if shared := t.Bytes - t.Exclusive; shared > 0 {
		text.linef("Snapshots or cloned topics share the other %v, and keep them until they are deleted too; kaas free-space lists both.", known(shared))
	}
	return nil
}

// check refuses anything but one topic whose files can all be reached.
func (f *freeSpaceFlags) check(c *config.Config, topics []freespace.Topic) error {
	switch {
	case len(topics) == 0:
		return fmt.Errorf("there is no topic %s; kaas free-space lists all", f.topic)
	case len(topics) > 1:
		return fmt.Errorf("%d topics have the name %s, deleted ones included; give one of the ids that kaas free-space lists", len(topics), f.topic)
	}
	t := topics[0]
	if t.State == assignment.Live && (t.Guard.Protected || t.Guard.Locked) && !f.force {
		return fmt.Errorf("the %s forbids the deletion of topic %s; --force deletes it anyway", t.Guard.Owner, t.Name)
	}
	if t.State != assignment.Deleting && topicconfig.Tiered(t.Config) && !f.force {
		return fmt.Errorf("topic %s is tiered: to free %v, all its records in remote storage would be deleted too; "+
			"--force deletes it anyway", t.Name, known(t.Exclusive))
	}
	for _, partition := range t.Partitions {
		name := partition.Location().Volume
		if !slices.ContainsFunc(c.AllVolumes(), func(v config.Volume) bool { return v.Name == name }) {
			return fmt.Errorf("topic %s is stored on the volume %s: add it to --log-dirs", t.Name, name)
		}
	}
	return nil
}

// explainFullVolume makes a command that reaches no broker report when a full volume keeps brokers
// from starting. That needs a flag or a variable that names the data directory, as in a broker's
// pod.
func explainFullVolume(p *Process, cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		if err == nil || errors.As(err, new(exitError)) || errors.As(err, new(usageError)) {
			return err
		}
		if c, unknown := p.directories(cmd); unknown == nil {
			if full := p.OpenFS.CheckSpace(c.ClusterDir, stores.NoNode); full != nil {
				p.notice(cmd)(stores.ExplainFull(full).Error())
			}
		}
		return err
	}
	return cmd
}
