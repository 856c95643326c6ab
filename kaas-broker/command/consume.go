package command

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/console"
)

// runConsume is `kaas consume`.
func runConsume(args, environ []string, _ io.Reader, stdout, stderr io.Writer) int {
	watched := isTerminal(stderr)
	stderr = printable.Lines(stderr)
	f, err := parseConsume(args, environ)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		fmt.Fprint(stdout, consumeHead, flagUsages(new(consumeFlags).set(nil)), consumeTail)
		return exitOK
	case err != nil:
		fmt.Fprintf(stderr, "kaas consume: %v; see kaas consume --help\n", err)
		return exitUsage
	}
	if watched && f.fromNowOn() {
		fmt.Fprintln(stderr, "Shows records that come from now on; --from-beginning shows earlier ones, too. Ctrl-C ends.")
	}
	f.Notice = noticeTo(stderr, commandConsume)
	f.Print = func(records []*kgo.Record) error { return f.print(stdout, records) }
	ctx, stop := interruptible()
	defer stop()
	count, err := console.Consume(ctx, &f.Consumption)
	read := counted(count) + " read from " + f.Topic
	switch {
	case err != nil && count == 0:
		fmt.Fprintln(stderr, "kaas consume:", err)
		return exitFailed
	case err != nil:
		fmt.Fprintf(stderr, "kaas consume: %v; %s\n", err, read)
		return exitFailed
	case count < f.minMessages:
		fmt.Fprintf(stderr, "kaas consume: %s, and --min-messages wants %d\n", read, f.minMessages)
		return exitFailed
	}
	fmt.Fprintln(stderr, read)
	return exitOK
}
