package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/console"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

func produceCommand(p *Process) *cobra.Command {
	var f produceFlags
	cmd := &cobra.Command{
		Use: "produce --topic NAME [VALUE...]", Short: "Write records to a topic", Long: produceHelp, Example: produceExamples,
		SuggestFor: []string{"write", "send"}, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, values []string) error {
			for i, value := range values {
				if value == "/dev/stdin" { // to write it as a record would drop the piped ones in silence
					values[i] = "-"
				}
			}
			if err := f.check(cmd.Flags(), values); err != nil {
				return usageError{err}
			}
			f.Notice = p.notice(cmd)
			return f.run(p, cmd.Flags(), values)
		},
	}
	f.add(cmd.Flags(), p)
	completeOutput(cmd)
	completeFlag(cmd, "input", words(formatText, formatJSON))
	completeFlag(cmd, "partitioner", words("java", "librdkafka", "sarama"))
	completeFlag(cmd, "topic", completeConsole(&f.Cluster, (*admin.Client).TopicNames))
	return cmd
}

func completeConsole(c *console.Cluster, list lister) cobra.CompletionFunc {
	return completeNames(func() clientconfig.Cluster {
		return clientconfig.Cluster{Servers: c.Servers, ClientConfig: c.ClientConfig}
	}, list)
}

// warnOfIgnored names the client properties that have no effect, and the flags that replace them.
func (p *Process) warnOfIgnored(ctx context.Context, flags *pflag.FlagSet, c *console.Cluster, used ...string) error {
	keys, err := c.ClientConfig.Ignored(ctx)
	keys = slices.DeleteFunc(keys, func(key string) bool { return slices.Contains(used, key) })
	instead := map[string]string{"group.id": "group", "auto.offset.reset": "from-beginning", "partitioner": "partitioner"}
	for i, key := range keys {
		if flags.Lookup(instead[key]) != nil {
			keys[i] += " (use --" + instead[key] + ")"
		}
	}
	if len(keys) > 0 {
		c.Notice("warning: these client properties have no effect: " + strings.Join(keys, ", "))
	}
	return err
}

func (f *produceFlags) run(p *Process, flags *pflag.FlagSet, values []string) error {
	stderr := printable.Lines(p.Stderr)
	fromStdin := f.readsLines(values)
	lines := f.KeyLines(console.Lines(p.Stdin))
	if f.JSON {
		lines = console.JSONLines(p.Stdin)
	}
	switch {
	case len(f.files) > 0:
		f.Input = console.Files(f.files, p.Stdin)
	case len(values) > 0:
		f.Input = console.Texts(values, lines)
	case fromStdin:
		f.Input = lines
	default:
		f.Input = console.Texts([]string{""}, nil)
	}
	typed := fromStdin && isTerminal(p.Stdin)
	if typed {
		fmt.Fprintln(stderr, "Each line becomes a record. Ctrl-D ends.")
	}
	ctx, stop := p.interruptible()
	defer stop()
	acknowledged, err := 0, p.warnOfIgnored(ctx, flags, &f.Cluster, keyIsolation) // one file may serve both commands
	if err == nil {
		acknowledged, err = console.Produce(ctx, &f.Production)
	}
	if f.output == formatJSON { // also after a failure: the count says where to resume
		err = errors.Join(err, printJSON(p.Stdout, map[string]any{"topic": f.Topic, "records": acknowledged}))
	}
	written := counted(acknowledged, "record") + " written to " + f.Topic
	switch {
	case err != nil && !(typed && errors.Is(err, console.ErrInterrupted)):
		return fmt.Errorf("%w; %s", err, written)
	case acknowledged == 0 && !typed:
		fmt.Fprintln(stderr, "Nothing was written: standard input is empty (kubectl exec and docker exec pass it on with -i).")
	default:
		fmt.Fprintln(stderr, written)
	}
	return nil
}

func counted(count int, noun string) string { return admin.Counted(count, noun) }
