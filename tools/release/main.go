// Command release pins the versions that the modules of kaas require of each other, and makes
// releases. Run it through `make pin` and `make release`; tools/release/README.md describes both.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	commands := map[string]step{
		"pin": pin, "check-pins": checkPins, "release": release,
	}
	if len(args) != 1 || commands[args[0]] == nil {
		return errors.New("usage: release pin|check-pins|release, inside the repository")
	}
	r, err := openRepository(ctx, ".")
	if err != nil {
		return err
	}
	return commands[args[0]](ctx, r, out)
}
