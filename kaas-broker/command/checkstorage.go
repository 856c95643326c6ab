package command

import (
	"errors"
	"flag"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-storage/storagecheck"
)

// exitIncomplete is the exit code of a storage check without a verdict. 1 means unsafe.
const exitIncomplete = 2

// runCheckStorage is `kaas check-storage`.
func runCheckStorage(args, _ []string, _ io.Reader, stdout, stderr io.Writer) int {
	var options storagecheck.Options
	var shared flag.FlagSet
	options.Flags(&shared)
	flags := newFlagSet(commandCheckStorage)
	flags.AddGoFlagSet(&shared)
	notice := noticeTo(stderr, commandCheckStorage)
	err := flags.Parse(args)
	if err == nil && flags.NArg() != 1 {
		err = errors.New("name one directory")
	}
	switch {
	case errors.Is(err, pflag.ErrHelp):
		fmt.Fprint(stdout, "Usage: ", storagecheck.Help("kaas "+commandCheckStorage), "\nFlags:\n", flagUsages(flags))
		return exitOK
	case err != nil:
		notice(err.Error() + "; see kaas check-storage --help")
		return exitUsage
	}
	options.Dir = flags.Arg(0)
	ctx, stop := interruptible()
	defer stop()
	switch err := storagecheck.Run(ctx, options, stdout, stderr); {
	case err == nil:
		return exitOK
	case errors.Is(err, storagecheck.ErrUnsafe):
		return exitFailed
	default:
		notice(err.Error())
		return exitIncomplete
	}
}
