package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/apply"
)

// runApply is `kaas apply`.
func runApply(args, environ []string, stdin io.Reader, stdout, stderr io.Writer) int {
	stderr = printable.Lines(stderr)
	f, err := parseApply(args, environ)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		fmt.Fprint(stdout, applyUsage())
		return exitOK
	case err != nil:
		fmt.Fprintf(stderr, "kaas apply: %v; see kaas apply --help\n", err)
		return exitUsage
	}
	ctx, stop := interruptible()
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	f.Input = stdin
	result := apply.Run(ctx, f.Options)
	if err := show(result, f.output, stdout, stderr); err != nil {
		fmt.Fprintln(stderr, "kaas apply: print the result:", err)
		return exitFailed
	}
	if !result.OK() {
		return exitFailed
	}
	return exitOK
}

func show(result apply.Result, format string, stdout, stderr io.Writer) error {
	if format == formatText {
		return result.Print(stdout, stderr)
	}
	encoder := json.NewEncoder(printable.JSON(stdout))
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(result)
}
