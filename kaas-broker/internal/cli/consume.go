package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/console"
)

// exitSkipped lets a script tell an output with gaps from a whole one, and from a failure.
const exitSkipped = 3

func consumeCommand(p *Process) *cobra.Command {
	var f consumeFlags
	cmd := &cobra.Command{
		Use: "consume --topic NAME", Short: "Print the records of a topic", Long: consumeHelp, Example: consumeExamples,
		SuggestFor: []string{"read", "tail"}, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(cmd.Flags(), args, isTerminal(p.Stdout)); err != nil {
				return usageError{err}
			}
			f.Notice = p.notice(cmd)
			return f.run(p, cmd.Flags())
		},
	}
	f.add(cmd.Flags(), p)
	completeFlag(cmd, "output", words(formatText, formatJSON, formatRaw))
	completeFlag(cmd, "isolation-level", words(readCommitted, readUncommitted))
	completeFlag(cmd, "topic", completeConsole(&f.Cluster, (*admin.Client).TopicNames))
	completeFlag(cmd, "group", completeConsole(&f.Cluster, (*admin.Client).GroupNames))
	completeFlag(cmd, "share-group", completeConsole(&f.Cluster, (*admin.Client).GroupNames))
	return cmd
}

func (f *consumeFlags) run(p *Process, flags *pflag.FlagSet) error {
	stderr := printable.Lines(p.Stderr)
	if isTerminal(p.Stderr) && f.fromNowOn() {
		fmt.Fprintln(stderr, "Shows records that come from now on; --from-beginning shows earlier ones, too. Ctrl-C ends.")
	}
	if f.Since.After(time.Now()) {
		f.Notice("warning: --since means " + f.Since.UTC().Format(time.RFC3339) + ", which is in the future")
	}
	if f.Until.After(time.Now()) {
		f.Notice("warning: --until means " + f.Until.UTC().Format(time.RFC3339) + ", which is in the future; ending where the partitions end now")
	}
	f.Print = func(records []*kgo.Record) error { return f.print(p.Stdout, records) }
	ctx, stop := p.interruptible()
	defer stop()
	if p.Context == nil {
		// The default action of these signals would leave a dead member in the group. With SIGPIPE
		// caught, the write fails instead.
		pipe := make(chan os.Signal, 1)
		signal.Notify(pipe, syscall.SIGPIPE)
		defer signal.Stop(pipe)
		if !signal.Ignored(syscall.SIGHUP) { // by nohup
			ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP)
			defer stop()
		}
	}
	ctx, stop = untilClosed(ctx, p.Stdout)
	defer stop()
	if err := f.isolate(ctx); err != nil {
		return err
	}
	used := []string{keyIsolation}
	if f.ShareGroup != "" {
		used = nil
	}
	if err := p.warnOfIgnored(ctx, flags, &f.Cluster, used...); err != nil {
		return err
	}
	count, err := console.Consume(ctx, &f.Consumption)
	if err == nil && count == 0 && len(f.Keys) > 0 && len(f.base64Keys) == 0 {
		f.Notice("warning: no record has exactly this key; a serializer such as Avro's makes binary keys, which --key-base64 finds")
	}
	read := counted(count, "record") + " read from " + f.Topic
	switch {
	case errors.Is(err, console.ErrSkipped) && count >= f.minMessages:
		fmt.Fprintf(stderr, "%s; %v\n", read, err)
		return exitError(exitSkipped)
	case errors.Is(err, syscall.EPIPE), err == nil && errors.Is(context.Cause(ctx), syscall.EPIPE): // as after `| head`
		return nil
	case err != nil && count == 0:
		return err
	case err != nil:
		return fmt.Errorf("%w; %s", err, read)
	case count < f.minMessages:
		return fmt.Errorf("%s, and --min-messages wants %d", read, f.minMessages)
	}
	fmt.Fprintln(stderr, read)
	return nil
}

// untilClosed returns a context that ends, with the cause EPIPE, when out is a pipe without a reader.
func untilClosed(ctx context.Context, out io.Writer) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watch sync.WaitGroup
	if file, ok := out.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode()&os.ModeNamedPipe != 0 {
			watch.Go(func() {
				if err := awaitClosedPipe(ctx, file); err != nil {
					cancel(err)
				}
			})
		}
	}
	return ctx, func() {
		cancel(nil)
		watch.Wait()
	}
}
