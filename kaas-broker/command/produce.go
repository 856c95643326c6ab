package command

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/console"
)

// runProduce is `kaas produce`.
func runProduce(args, environ []string, stdin io.Reader, stdout, stderr io.Writer) int {
	stderr = printable.Lines(stderr)
	f, err := parseProduce(args, environ)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		fmt.Fprint(stdout, produceHead, flagUsages(new(produceFlags).set(nil)), produceTail)
		return exitOK
	case err != nil:
		fmt.Fprintf(stderr, "kaas produce: %v; see kaas produce --help\n", err)
		return exitUsage
	}
	typed := false
	f.Lines = console.Texts(f.values)
	if len(f.values) == 0 {
		f.Lines, typed = console.Lines(stdin), isTerminal(stdin)
	}
	if typed {
		fmt.Fprintln(stderr, "Each line becomes a record. Ctrl-D ends.")
	}
	f.Notice = noticeTo(stderr, commandProduce)
	ctx, stop := interruptible()
	defer stop()
	acknowledged, err := console.Produce(ctx, &f.Production)
	switch {
	case err != nil && !(typed && errors.Is(err, console.ErrInterrupted)):
		fmt.Fprintf(stderr, "kaas produce: %v; %s\n", err, written(acknowledged, f.Topic))
		return exitFailed
	case acknowledged == 0 && !typed:
		fmt.Fprintln(stderr, "Nothing was written: standard input is empty (kubectl exec and docker exec pass it on with -i).")
	default:
		fmt.Fprintln(stderr, written(acknowledged, f.Topic))
	}
	return exitOK
}

func written(records int, topic string) string { return counted(records) + " written to " + topic }

func counted(records int) string {
	if records == 1 {
		return "1 record"
	}
	return fmt.Sprintf("%d records", records)
}

// noticeTo tells what a subcommand waits for.
func noticeTo(stderr io.Writer, word string) func(text string) {
	return func(text string) { fmt.Fprintf(stderr, "kaas %s: %s\n", word, printable.Text(text)) }
}
