package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

func usersCommand(p *Process) *cobra.Command {
	f := usersFlags{process: p}
	cmd := &cobra.Command{
		Use: "users", Short: "Manage the users that authenticate with a password", Long: usersHelp, Example: usersExamples,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(cmd, args); err != nil {
				return usageError{err}
			}
			for _, warning := range users.Warnings(f.rules) {
				p.notice(cmd)("warning: " + warning)
			}
			return f.run(p)
		},
	}
	f.add(cmd.PersistentFlags(), p)
	completeFlag(cmd, "output", words(formatText, formatJSON, formatProperties))
	verbOf(cmd, verbAdd+" NAME", "Create a user").SuggestFor = []string{"create"}
	verbOf(cmd, verbPassword+" NAME", "Set a new password")
	verbOf(cmd, verbList, "List users with their ACLs")
	verbOf(cmd, verbRemove+" NAME", "Delete a user's password and ALLOW ACLs").SuggestFor = []string{"delete"}
	return cmd
}

func (f *usersFlags) run(p *Process) (err error) {
	var result usersResult
	switch f.verb {
	case verbAdd, verbPassword:
		result, err = f.setPassword(p.Stdin, p.Stderr)
	case verbRemove:
		result, err = f.ask(f.remove)
	default:
		result, err = f.ask(f.list)
	}
	if err != nil {
		return err
	}
	result.DryRun = f.dryRun
	err = result.show(f, p.Stdout)
	if result.notice != "" {
		p.notice(p.command)(result.notice)
	}
	return cmp.Or(err, result.unconfirmed)
}

// userAdmin sends the requests of one verb.
type userAdmin struct {
	*users.Sequence
	client *admin.Client
}

// ask connects and runs one verb.
func (f *usersFlags) ask(verb func(ctx context.Context, cluster userAdmin) (usersResult, error)) (usersResult, error) {
	ctx, stop := f.process.interruptible()
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	cluster, err := admin.Connect(ctx, f.cluster)
	if err != nil {
		return usersResult{}, err
	}
	defer cluster.Close()
	steps := userAdmin{&users.Sequence{Cluster: cluster}, admin.New(cluster, f.timeout)}
	result, err := verb(ctx, steps)
	if err == nil && f.dryRun {
		err = admin.MayAlterCluster(ctx, cluster)
	}
	result.unconfirmed = steps.Unconfirmed
	if err == nil && result.revoked {
		result.countConnections(ctx, steps.client)
	}
	return result, steps.client.Explain(ctx, err)
}

// setPassword is `kaas users add` and `kaas users password`. It checks the user before it prompts
// for a password.
func (f *usersFlags) setPassword(stdin io.Reader, stderr io.Writer) (usersResult, error) {
	if _, err := f.ask(f.checkUser); err != nil {
		return usersResult{}, err
	}
	if f.dryRun {
		return usersResult{Users: []userResult{{Name: f.user, Rules: texts(f.rules)}}}, nil
	}
	password, made, err := f.choosePassword(stdin, stderr)
	if err != nil {
		return usersResult{}, err
	}
	return f.ask(func(ctx context.Context, cluster userAdmin) (usersResult, error) {
		// ACLs first: a user without them could be mistaken for one that is ready.
		if err := users.AddRules(ctx, cluster, f.rules); err != nil {
			return usersResult{}, err
		}
		result := usersResult{Users: []userResult{{Name: f.user, Rules: texts(f.rules)}}, password: password, revoked: f.verb == verbPassword}
		if made {
			result.Users[0].Password = string(password)
		}
		return result, users.SetPassword(ctx, cluster, f.user, password)
	})
}

// checkUser makes sure that no user's password is replaced by accident.
func (f *usersFlags) checkUser(ctx context.Context, cluster userAdmin) (usersResult, error) {
	found, err := users.Passwords(ctx, cluster, f.user)
	switch exists := len(found) > 0; {
	case err != nil:
		return usersResult{}, err
	case exists && f.verb == verbAdd:
		return usersResult{}, fmt.Errorf("there is a user %s, and nothing was changed; kaas users password %s sets a new password, kaas acls and kaas apply change ACLs", f.user, users.ShellWord(f.user))
	case !exists && f.verb == verbPassword:
		return usersResult{}, fmt.Errorf("there is no user %s; kaas users add %s makes one", f.user, users.ShellWord(f.user))
	}
	return usersResult{}, nil
}

func (f *usersFlags) list(ctx context.Context, cluster userAdmin) (usersResult, error) {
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
