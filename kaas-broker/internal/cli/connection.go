package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// connection holds the flags that an administrative command shares with its verbs.
type connection struct {
	process *Process
	cluster clientconfig.Cluster
	output  string
	timeout time.Duration
	// diagnoses is set by the verbs that show a failover, and so do not wait for it.
	diagnoses bool
	// changes is set while a verb runs that may change something.
	changes bool
}

func newConnection(cmd *cobra.Command, p *Process) *connection {
	c := &connection{process: p}
	flags := cmd.PersistentFlags()
	addAdministered(flags, p, &c.cluster)
	addOutput(flags, &c.output)
	flags.DurationVar(&c.timeout, "timeout", defaultTimeout, "give up after `TIME`")
	completeOutput(cmd)
	cmd.PersistentPreRun = func(verb *cobra.Command, _ []string) {
		dryRun := verb.Flag("dry-run") // each such verb has it
		c.changes = dryRun != nil && dryRun.Value.String() == "false"
	}
	return c
}

// call is the part of a verb that talks to the cluster.
type call[T any] func(ctx context.Context, client *admin.Client) (T, error)

// run connects, makes the call, and prints its result: as JSON under key, or as the text that write
// makes of it. With an empty key the result is the whole JSON object. The command fails if write
// records a failure.
func run[T any](cmd *cobra.Command, c *connection, key string, write func(*page, T), do call[T]) error {
	if err := cmp.Or(checkOutput(c.output), checkTimeout(c.timeout)); err != nil {
		return err
	}
	ctx, stop := c.process.interruptible()
	defer stop()
	stopProgress := showProgressAt(&c.cluster, c.process.Stderr, cmd.CommandPath()+": waiting for "+strings.Join(c.cluster.Servers, ", "))
	result, err := within(ctx, c, do)
	stopProgress()
	if err != nil && !admin.IsIncomplete(err) {
		return err
	}
	return cmp.Or(err, printResult(cmd, c, key, write, result))
}

// session connects for a verb that may outlast the timeout. do must bound each of its requests.
func (c *connection) session(do func(ctx context.Context, client *admin.Client) error) error {
	if err := cmp.Or(checkOutput(c.output), checkTimeout(c.timeout)); err != nil {
		return err
	}
	ctx, stop := c.process.interruptible()
	defer stop()
	connecting, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	client, err := c.connect(connecting)
	if err != nil {
		return err
	}
	defer client.Close()
	asking := admin.New(client, c.timeout)
	return c.explainEnd(asking.Explain(ctx, do(ctx, asking)))
}

func (c *connection) connect(ctx context.Context) (*kgo.Client, error) {
	if c.diagnoses {
		return c.cluster.Connect(ctx)
	}
	return admin.Connect(ctx, c.cluster)
}

func printResult[T any](cmd *cobra.Command, c *connection, key string, write func(*page, T), result T) (err error) {
	var text page
	write(&text, result)
	switch {
	case c.output == formatText:
		_, err = io.WriteString(c.process.Stdout, text.text.String())
	case key == "":
		err = printJSON(c.process.Stdout, result)
	default:
		err = printJSON(c.process.Stdout, map[string]T{key: result})
	}
	c.process.warn(cmd, text.warnings)
	for _, failure := range text.failures {
		c.process.notice(cmd)(failure)
	}
	if err == nil && len(text.failures) > 0 {
		return exitError(exitFailed)
	}
	return err
}

// within connects and makes a call, both within the timeout.
func within[T any](ctx context.Context, c *connection, do call[T]) (result T, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	client, err := c.connect(ctx)
	if err != nil {
		return result, err
	}
	defer client.Close()
	asking := admin.New(client, c.timeout)
	result, err = do(ctx, asking)
	return result, c.explainEnd(asking.Explain(ctx, err))
}

// explainEnd rewords the error of a context that has ended.
func (c *connection) explainEnd(err error) error {
	var pending string
	if c.changes {
		pending = "; a change may still take effect"
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		err = fmt.Errorf("no answer within %v (--timeout)%s: %w", c.timeout, pending, err)
	case errors.Is(err, context.Canceled):
		err = errors.New("interrupted" + pending)
	}
	return err
}

// change is run for verbs that change something.
func change(cmd *cobra.Command, c *connection, do call[[]admin.Outcome]) error {
	return run(cmd, c, "results", writeOutcomes, do)
}

func writeOutcomes(p *page, outcomes []admin.Outcome) {
	for _, o := range outcomes {
		p.warnings = append(p.warnings, o.Warnings...)
		if p.failed(o.Name, o.Error) && !o.Done {
			continue
		}
		if o.Done || o.Action == admin.Unchanged {
			p.linef("%s: %s", o.Name, o.Action)
		} else {
			p.linef("%s: would be %s (dry run)", o.Name, o.Action)
		}
		for _, c := range o.Changes {
			switch {
			case c.From == nil:
				p.linef("  %s: %s", c.Key, *c.To)
			case c.To == nil:
				p.linef("  %s: %s, removed", c.Key, *c.From)
			default:
				p.linef("  %s: %s -> %s", c.Key, *c.From, *c.To)
			}
		}
	}
}

// defaultVerb makes a command without a verb do what that verb does without flags.
func defaultVerb(parent, verb *cobra.Command) {
	parent.Args, parent.RunE = noArguments, verb.RunE
	parent.AddCommand(verb)
}
