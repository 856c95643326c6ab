package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

// remove deletes a user's password, and then its ALLOW ACLs, so that a later user of that name does not
// inherit them. The DENY ACLs stay, because nothing shows that the user is locked out. It may also have a
// certificate, a token or a password in a JAAS file, and Apache Kafka keeps its connections open.
func (f *usersFlags) remove(ctx context.Context, cluster userAdmin) (usersResult, error) {
	hadPassword, err := f.removePassword(ctx, cluster)
	if err != nil {
		return usersResult{}, err
	}
	rules, err := users.Rules(ctx, cluster, userPrincipal+f.user)
	if err != nil && !users.Unruled(err) {
		return usersResult{}, err
	}
	if !hadPassword && len(rules) == 0 {
		return usersResult{}, fmt.Errorf("there is no user %s; kaas users list shows all", f.user)
	}
	result := usersResult{Users: []userResult{{Name: f.user}}}
	if !f.dryRun {
		result.countConnections(ctx, cluster.client)
	}
	if slices.ContainsFunc(rules, denies) {
		rules = slices.DeleteFunc(rules, denies)
		result.addNotice(fmt.Sprintf("the DENY ACLs of %s stay, because it may have a certificate, a token or "+
			"a password in a JAAS file; when it has none, run kaas acls delete %s --all", f.user, users.ShellWord(f.user)))
	}
	result.Users[0].Rules = texts(rules)
	if f.dryRun {
		return result, nil
	}
	return result, users.RemoveRules(ctx, cluster, rules)
}

func denies(rule auth.Rule) bool { return rule.Permission == auth.Deny }

func (r *usersResult) addNotice(text string) {
	if r.notice != "" {
		r.notice += "; "
	}
	r.notice += text
}

// removePassword reports whether the user had a password.
func (f *usersFlags) removePassword(ctx context.Context, cluster userAdmin) (bool, error) {
	found, err := users.Passwords(ctx, cluster, f.user)
	switch {
	case err != nil || len(found) == 0:
		return false, err
	case f.user == f.cluster.ClientConfig.User(ctx):
		return false, fmt.Errorf("this command authenticates as %s, and would lose its connection halfway; "+
			"nothing was changed: run it as another administrator, or with --data-dir", f.user)
	case f.dryRun:
		return true, nil
	}
	return users.RemovePassword(ctx, cluster, f.user)
}
