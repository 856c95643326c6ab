package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/logdirs"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

func volumesCommand(p *Process) *cobra.Command {
	var f volumesFlags
	cmd := &cobra.Command{
		Use: "volumes", Short: "Show volumes, and move partitions between them", Long: volumesHelp, Example: volumesExamples,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(cmd, args); err != nil {
				return usageError{err}
			}
			ctx, stop := p.interruptible()
			defer stop()
			return f.run(ctx, p.Stdout, p.notice(cmd))
		},
	}
	f.add(cmd.PersistentFlags(), p)
	topics := completeNames(func() clientconfig.Cluster { return f.cluster }, (*admin.Client).TopicNames)
	completeOutput(cmd)
	completeFlag(cmd, "topic", topics)
	verbOf(cmd, verbList, "List the volumes and the moves in progress (the default)")
	verbOf(cmd, verbMove+" TOPIC[:PARTITIONS] VOLUME", "Move a topic, or some of its partitions").ValidArgsFunction = firstArgument(topics)
	verbOf(cmd, verbDrain+" VOLUME", "Move everything to other volumes")
	return cmd
}

func (f *volumesFlags) run(ctx context.Context, stdout io.Writer, notice func(text string)) error {
	cluster, view, err := f.look(ctx)
	if err != nil {
		return err
	}
	defer cluster.Close()
	if f.verb == "" {
		ctx, cancel := context.WithTimeout(ctx, f.timeout)
		defer cancel()
		return showVolumes(stdout, f.output, view, admin.New(cluster, f.timeout).ClusterVolume(ctx))
	}
	job, err := f.job(view)
	if err != nil {
		return err
	}
	display := newProgressDisplay(f, stdout)
	job.Cluster, job.Every, job.Timeout, job.Show = cluster, lookInterval, f.timeout, display.show
	if v := view.Volume(f.from); v != nil && !v.Cordoned && f.output == formatText {
		notice(fmt.Sprintf("%s is not cordoned, so it may get new partitions; see --help to change that", v.Name))
	}
	if f.dryRun {
		return f.plan(ctx, stdout, job, view)
	}
	err = job.Run(ctx)
	display.end(err == nil)
	if ctx.Err() != nil {
		return errors.New("interrupted; the brokers go on with what has been sent, and the same command shows it again")
	}
	return err
}

func (f *volumesFlags) plan(ctx context.Context, stdout io.Writer, job *logdirs.Job, view *logdirs.View) error {
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	partitions, err := job.Plan(ctx, view)
	if err != nil {
		return err
	}
	moves := make([]moveResult, len(partitions))
	for i, p := range partitions {
		moves[i] = moveResult{p.Topic, p.Index, p.Target, p.Copied, p.Size}
	}
	return showPlan(stdout, f.output, moves)
}

// lookInterval is the time between two looks at the progress.
const lookInterval = time.Second

// look connects and asks once.
func (f *volumesFlags) look(ctx context.Context) (*kgo.Client, *logdirs.View, error) {
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	cluster, err := admin.Connect(ctx, f.cluster)
	if err != nil {
		return nil, nil, err
	}
	view, err := logdirs.Look(ctx, cluster)
	if err != nil {
		defer cluster.Close()
		return nil, nil, admin.New(cluster, f.timeout).Explain(ctx, err)
	}
	return cluster, view, nil
}

// job finds the volumes that were named.
func (f *volumesFlags) job(view *logdirs.View) (*logdirs.Job, error) {
	job := &logdirs.Job{}
	for _, name := range f.to {
		v, err := usable(view, name)
		if err != nil {
			return nil, err
		}
		job.To = append(job.To, v.Name)
	}
	if f.verb == verbDrain {
		v, err := usable(view, f.from)
		if err != nil {
			return nil, err
		}
		if slices.Contains(job.To, v.Name) {
			return nil, fmt.Errorf("%s cannot be drained to itself", v.Name)
		}
		job.From, f.from = v.Name, v.Name
		return job, nil
	}
	found := false
	for i := range view.Volumes {
		for _, p := range view.Volumes[i].Partitions {
			found = found || f.picks(p.Place)
		}
	}
	if !found {
		return nil, fmt.Errorf("no broker has such partitions of a topic %s", f.topic)
	}
	job.Picks = f.picks
	return job, nil
}

func (f *volumesFlags) picks(p logdirs.Place) bool {
	return p.Topic == f.topic && (f.partitions == nil || f.partitions[p.Index])
}

func usable(view *logdirs.View, name string) (*logdirs.Volume, error) {
	v := view.Volume(name)
	switch {
	case v == nil:
		return nil, fmt.Errorf("there is no volume %s; kaas volumes lists all", name)
	case v.Offline != nil:
		return nil, fmt.Errorf("the volume %s cannot be used now: %w; the brokers' logs say why", name, v.Offline)
	default:
		return v, nil
	}
}
