package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/users"
)

// runUsers is `kaas users`.
func runUsers(args, environ []string, stdin io.Reader, stdout, stderr io.Writer) int {
	terminal := stderr
	stderr = printable.Lines(stderr)
	f, err := parseUsers(args, environ)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		fmt.Fprint(stdout, usersUsage())
		return exitOK
	case err != nil:
		fmt.Fprintf(stderr, "kaas users: %v; see kaas users --help\n", err)
		return exitUsage
	}
	for _, warning := range users.Warnings(f.rules) {
		fmt.Fprintln(stderr, "kaas users: warning:", warning)
	}
	var result usersResult
	switch f.verb {
	case verbAdd, verbPassword:
		result, err = f.setPassword(stdin, terminal)
	case verbRemove:
		result, err = f.ask(f.remove)
	default:
		result, err = f.ask(f.list)
	}
	if err == nil {
		err = cmp.Or(result.show(&f, stdout), result.unconfirmed)
	}
	if err != nil {
		fmt.Fprintln(stderr, "kaas users:", err)
		return exitFailed
	}
	return exitOK
}

// ask connects and runs one verb.
func (f *usersFlags) ask(verb func(ctx context.Context, cluster kmsg.Requestor) (usersResult, error)) (usersResult, error) {
	ctx, stop := interruptible()
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	cluster, err := f.cluster.Connect(ctx)
	if err != nil {
		return usersResult{}, err
	}
	defer cluster.Close()
	steps := &users.Sequence{Cluster: cluster}
	result, err := verb(ctx, steps)
	result.unconfirmed = steps.Unconfirmed
	return result, err
}

// setPassword is `kaas users add` and `kaas users password`. Whether that is possible is found out
// before anybody types a password.
func (f *usersFlags) setPassword(stdin io.Reader, stderr io.Writer) (usersResult, error) {
	if _, err := f.ask(f.checkUser); err != nil {
		return usersResult{}, err
	}
	password, made, err := f.choosePassword(stdin, stderr)
	if err != nil {
		return usersResult{}, err
	}
	return f.ask(func(ctx context.Context, cluster kmsg.Requestor) (usersResult, error) {
		// Rights first: a user without them could be mistaken for one that is ready.
		if err := users.AddRules(ctx, cluster, f.rules); err != nil {
			return usersResult{}, err
		}
		result := usersResult{Users: []userResult{{Name: f.user, Rules: texts(f.rules)}}, password: password}
		if made {
			result.Users[0].Password = string(password)
		}
		return result, users.SetPassword(ctx, cluster, f.user, password)
	})
}

// checkUser makes sure that nobody gets a new password by accident.
func (f *usersFlags) checkUser(ctx context.Context, cluster kmsg.Requestor) (usersResult, error) {
	found, err := users.Passwords(ctx, cluster, f.user)
	switch exists := len(found) > 0; {
	case err != nil:
		return usersResult{}, err
	case exists && f.verb == verbAdd:
		return usersResult{}, fmt.Errorf("there is a user %s, and nothing was changed; kaas users password %s sets a new password, kaas apply and kafka-acls.sh change rights", f.user, users.ShellWord(f.user))
	case !exists && f.verb == verbPassword:
		return usersResult{}, fmt.Errorf("there is no user %s; kaas users add %s makes one", f.user, users.ShellWord(f.user))
	}
	return usersResult{}, nil
}

// remove ends a user's login first, so that no connection begins between the two steps. Rules go,
// too: the next user of that name shall not inherit them.
func (f *usersFlags) remove(ctx context.Context, cluster kmsg.Requestor) (usersResult, error) {
	removed, err := users.RemovePassword(ctx, cluster, f.user)
	if err != nil {
		return usersResult{}, err
	}
	rules, err := users.Rules(ctx, cluster, userPrincipal+f.user)
	if err != nil && !users.Unruled(err) {
		return usersResult{}, err
	}
	if err := users.RemoveRules(ctx, cluster, rules); err != nil {
		return usersResult{}, err
	}
	if !removed && len(rules) == 0 {
		return usersResult{}, fmt.Errorf("there is no user %s; kaas users list shows all", f.user)
	}
	return usersResult{Users: []userResult{{Name: f.user, Rules: texts(rules)}}}, nil
}

func (f *usersFlags) list(ctx context.Context, cluster kmsg.Requestor) (usersResult, error) {
	found, err := users.Passwords(ctx, cluster)
	if err != nil {
		return usersResult{}, err
	}
	rules, err := users.Rules(ctx, cluster, "")
	if err != nil && !users.Unruled(err) {
		return usersResult{}, err
	}
	result := usersResult{unruled: err != nil}
	of := make(map[string][]auth.Rule)
	for name := range found {
		of[userPrincipal+name] = nil
	}
	for _, rule := range rules {
		of[rule.Principal] = append(of[rule.Principal], rule)
	}
	for _, principal := range slices.Sorted(maps.Keys(of)) {
		row := userResult{Name: shortName(principal), Rules: texts(of[principal])}
		row.Mechanisms = found[row.Name]
		result.Users = append(result.Users, row)
	}
	slices.SortStableFunc(result.Users, func(a, b userResult) int { return cmp.Compare(a.Name, b.Name) })
	return result, nil
}

func texts(rules []auth.Rule) []string {
	all := make([]string, len(rules))
	for i, rule := range rules {
		all[i] = users.Text(rule)
	}
	slices.Sort(all)
	return all
}
