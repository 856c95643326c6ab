package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/logdirs"
)

// runVolumes is `kaas volumes`.
func runVolumes(args, environ []string, _ io.Reader, stdout, stderr io.Writer) int {
	stderr = printable.Lines(stderr)
	f, err := parseVolumes(args, environ)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		fmt.Fprint(stdout, volumesUsage())
		return exitOK
	case err != nil:
		fmt.Fprintf(stderr, "kaas volumes: %v; see kaas volumes --help\n", err)
		return exitUsage
	}
	ctx, stop := interruptible()
	defer stop()
	if err := f.run(ctx, stdout, stderr); err != nil {
		fmt.Fprintln(stderr, "kaas volumes:", err)
		return exitFailed
	}
	return exitOK
}

func (f *volumesFlags) run(ctx context.Context, stdout, stderr io.Writer) error {
	cluster, view, err := f.look(ctx)
	if err != nil {
		return err
	}
	defer cluster.Close()
	if f.verb == "" {
		return showVolumes(stdout, f.output, view)
	}
	job, err := f.job(view)
	if err != nil {
		return err
	}
	display := newProgressDisplay(f, stdout)
	job.Cluster, job.Every, job.Patience, job.Show = cluster, lookInterval, f.timeout, display.show
	if v := view.Volume(f.from); v != nil && !v.Cordoned && f.output == formatText {
		noticeTo(stderr, commandVolumes)(fmt.Sprintf("%s is not cordoned, so new partitions may come to it; --help tells how to change that", v.Name))
	}
	err = job.Run(ctx)
	display.end(err == nil)
	if ctx.Err() != nil {
		return errors.New("interrupted; the brokers go on with what has been sent, and the same command shows it again")
	}
	return err
}

// lookInterval is the time between two looks at the progress.
const lookInterval = time.Second

// look connects and asks once.
func (f *volumesFlags) look(ctx context.Context) (*kgo.Client, *logdirs.View, error) {
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	cluster, err := f.cluster.Connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	view, err := logdirs.Look(ctx, cluster)
	if err != nil {
		cluster.Close()
		return nil, nil, err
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
	case v.Away != nil:
		return nil, fmt.Errorf("the volume %s cannot be used now: %w; the brokers' logs say why", name, v.Away)
	default:
		return v, nil
	}
}
