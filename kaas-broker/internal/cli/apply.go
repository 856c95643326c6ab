package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/apply"
)

func applyCommand(p *Process) *cobra.Command {
	var f applyFlags
	cmd := &cobra.Command{
		Use: "apply -f FILE", Short: "Make topics, users and settings what their manifests say", Long: applyHelp, Example: applyExamples,
		RunE: func(_ *cobra.Command, args []string) error {
			if err := f.check(args); err != nil {
				return usageError{err}
			}
			return f.run(p)
		},
	}
	f.add(cmd.Flags(), p)
	completeOutput(cmd)
	return cmd
}

func (f *applyFlags) run(p *Process) (err error) {
	ctx, stop := p.interruptible()
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	f.Input = p.Stdin
	stopProgress := func() {}
	if !isTerminal(p.Stdin) || !slices.Contains(f.Paths, "-") { // it would overwrite what is typed
		stopProgress = showProgressAt(&f.Cluster, p.Stderr, "kaas apply: applying the manifests")
	}
	result := apply.Run(ctx, f.Options)
	stopProgress()
	if f.output == formatText {
		err = result.Print(p.Stdout, printable.Lines(p.Stderr))
	} else {
		err = printJSON(p.Stdout, result)
	}
	p.warn(p.command, result.Losses())
	switch {
	case err != nil:
		return fmt.Errorf("print the result: %w", err)
	case !result.OK():
		return exitError(exitFailed)
	}
	return nil
}
