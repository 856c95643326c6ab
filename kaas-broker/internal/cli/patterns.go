package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// patterns is the flag --regex of a verb that takes several topics or groups. The patterns are resolved
// once, before the verb starts, so that it acts on exactly the names that were confirmed.
type patterns struct {
	cmd  *cobra.Command
	c    *connection
	noun string
	// question asks whether to change the matches. It is empty for a verb that needs no confirmation.
	question string
	// mayMiss allows a pattern without a match.
	mayMiss bool

	enabled bool
}

func addPatterns(cmd *cobra.Command, c *connection, noun string) *patterns {
	p := &patterns{cmd: cmd, c: c, noun: noun}
	cmd.Flags().BoolVar(&p.enabled, "regex", false, "read each "+strings.ToUpper(noun)+" as a regular expression that matches whole names")
	return p
}

// confirmed makes the verb list its matches and ask, unless it has --yes or --dry-run.
func (p *patterns) confirmed(question string) *patterns {
	p.question = question
	if p.cmd.Flag("yes") == nil {
		p.cmd.Flags().Bool("yes", false, "with --regex, do not ask for a confirmation")
	}
	return p
}

// resolve returns its arguments, or with --regex the names in the cluster that they match.
func (p *patterns) resolve(args []string, list func(*admin.Client, context.Context) ([]string, error)) ([]string, error) {
	return p.resolveAmong(args, func(ctx context.Context) ([]string, error) {
		listing := *p.c
		listing.changes = false // a timeout here leaves no change pending
		return within(ctx, &listing, func(ctx context.Context, client *admin.Client) ([]string, error) { return list(client, ctx) })
	})
}

// resolveAmong is resolve for names from any source.
func (p *patterns) resolveAmong(args []string, list func(context.Context) ([]string, error)) ([]string, error) {
	if !p.enabled {
		return args, nil
	}
	if err := cmp.Or(checkOutput(p.c.output), checkTimeout(p.c.timeout)); err != nil {
		return nil, err
	}
	expressions, err := compilePatterns(args)
	if err != nil {
		return nil, err
	}
	ctx, stop := p.c.process.interruptible()
	defer stop()
	names, err := list(ctx)
	if err != nil {
		return nil, err
	}
	var matches []string
	for i, expression := range expressions {
		found := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !expression.MatchString(name) })
		if len(found) == 0 && !p.mayMiss {
			return nil, fmt.Errorf("no %s matches %q; a pattern must match the whole name, as in 'orders-.*'", p.noun, args[i])
		}
		matches = append(matches, found...)
	}
	matches = slices.Compact(slices.Sorted(slices.Values(matches)))
	return matches, p.confirm(ctx, matches)
}

func compilePatterns(args []string) ([]*regexp.Regexp, error) {
	if len(args) == 0 {
		return nil, usagef("--regex needs a pattern")
	}
	expressions := make([]*regexp.Regexp, len(args))
	for i, arg := range args {
		var err error
		if expressions[i], err = adminapi.CompilePattern(arg); err != nil {
			return nil, usagef("--regex: %w; want a regular expression such as 'orders|payments-.*'", err)
		}
	}
	return expressions, nil
}

func (p *patterns) confirm(ctx context.Context, matches []string) error {
	if dryRun, _ := p.cmd.Flags().GetBool("dry-run"); dryRun || p.question == "" || len(matches) == 0 {
		return nil
	}
	var list page
	list.linef("Matched %s:", admin.Counted(len(matches), p.noun))
	for _, name := range matches {
		list.linef("  %s", name)
	}
	fmt.Fprint(p.c.process.Stderr, list.text.String())
	if yes, _ := p.cmd.Flags().GetBool("yes"); yes || p.c.process.agrees(ctx, p.question) {
		return nil
	}
	return errors.New("nothing was changed: check the matches, and confirm with --yes")
}

// agrees asks a question at a terminal. Without one the answer is no.
func (p *Process) agrees(ctx context.Context, question string) bool {
	if !isTerminal(p.Stdin) {
		return false
	}
	fmt.Fprint(p.Stderr, question+" Type yes: ")
	answer, err := userfile.Await(ctx, func() (string, error) { return bufio.NewReader(p.Stdin).ReadString('\n') })
	return err == nil && strings.TrimSpace(answer) == "yes"
}
