package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

const aclSyntax = `An ACL is OPERATIONS TYPE NAME. Operations: read, write, create, delete, alter, describe, describe-configs,
alter-configs, idempotent-write, cluster-action, all. Types: topic, group, transactional-id, and cluster without a name.
A star at the end of a name makes it a prefix. A principal without a type is a user: ada is User:ada.`

func aclsCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "acls", Aliases: []string{"acl"}, Short: "List, create and delete ACLs",
		Long: "kaas acls lists, creates and deletes ACLs.\n\n" + aclSyntax,
		Example: `Let ada consume some topics, see who may use one of them, and revoke everything of ada:
  kaas acls create ada --allow 'read topic orders-*' --allow 'read group billing'
  kaas acls list -t orders-eu
  kaas acls delete ada --all --dry-run`,
	}
	c := newConnection(cmd, p)
	defaultVerb(cmd, listACLs(c))
	cmd.AddCommand(createACLs(c), deleteACLs(c))
	return cmd
}

func principalOf(name string) string {
	if strings.Contains(name, ":") {
		return name
	}
	return userPrincipal + name
}

// warnOfPrincipal says what to type instead of a principal that matches no user. Other tools can
// have created ACLs for it, so list and delete do not refuse it.
func warnOfPrincipal(cmd *cobra.Command, c *connection, principal string) {
	if warning := (auth.Rule{Principal: principal, Resource: auth.Cluster}).Warning(); warning != "" {
		c.process.notice(cmd)("warning: " + warning)
	}
}

func listACLs(c *connection) *cobra.Command {
	var topic, group string
	cmd := &cobra.Command{
		Use: "list [PRINCIPAL]", Aliases: []string{"ls"}, Short: "List ACLs (the default)", ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			principal := ""
			if len(args) > 0 {
				if err := oneName("principal")(cmd, args); err != nil {
					return err
				}
				principal = principalOf(args[0])
				warnOfPrincipal(cmd, c, principal)
			}
			return run(cmd, c, "acls", writeACLs, func(ctx context.Context, client *admin.Client) ([]auth.Rule, error) {
				resources := []auth.Resource{{Type: auth.Topic, Name: topic}, {Type: auth.Group, Name: group}}
				return client.ListACLs(ctx, principal, slices.DeleteFunc(resources, func(r auth.Resource) bool { return r.Name == "" })...)
			})
		},
	}
	cmd.Flags().StringVarP(&topic, "topic", "t", "", "list the ACLs that apply to `TOPIC`, by name, prefix or wildcard")
	cmd.Flags().StringVarP(&group, "group", "g", "", "list the ACLs that apply to `GROUP`")
	completeFlag(cmd, "topic", c.complete((*admin.Client).TopicNames))
	completeFlag(cmd, "group", c.complete((*admin.Client).GroupNames))
	return cmd
}

func writeACLs(p *page, rules []auth.Rule) {
	var rows [][]any
	for _, r := range rules {
		rows = append(rows, []any{r.Principal, r.Permission, r.Operation, r.Resource, r.Name, r.Pattern, r.Host})
	}
	p.table("PRINCIPAL PERMISSION OPERATION TYPE NAME PATTERN HOST", rows)
}

// aclFlags name the ACLs that are created or deleted.
type aclFlags struct {
	allow, deny []string
	host        string
	dryRun      bool
}

func (f *aclFlags) add(cmd *cobra.Command) {
	cmd.Long = cmd.Short + ".\n\n" + aclSyntax
	cmd.Args, cmd.ValidArgsFunction = oneName("principal"), cobra.NoFileCompletions
	cmd.Flags().StringArrayVar(&f.allow, "allow", nil, "an `ACL` that allows, such as 'read,write topic orders-*'; may be repeated")
	cmd.Flags().StringArrayVar(&f.deny, "deny", nil, "an `ACL` that denies; may be repeated")
	cmd.Flags().StringVar(&f.host, "host", auth.Wildcard, "the ACLs are for clients from this `ADDRESS`")
	addDryRun(cmd.Flags(), &f.dryRun)
}

func (f *aclFlags) rules(principal string) (all []auth.Rule, err error) {
	for i, text := range slices.Concat(f.allow, f.deny) {
		rules, err := users.ParseGrant(principal, text)
		if err != nil {
			return nil, usageError{err}
		}
		for _, rule := range rules {
			if rule.Host = f.host; i >= len(f.allow) {
				rule.Permission = auth.Deny
			}
			all = append(all, rule)
		}
	}
	if len(all) == 0 {
		return nil, usagef("which ACLs? Write --allow or --deny")
	}
	return all, nil
}

func createACLs(c *connection) *cobra.Command {
	var f aclFlags
	cmd := &cobra.Command{
		Use: "create PRINCIPAL", Short: "Create ACLs for a principal", SuggestFor: []string{"add", "grant"},
		RunE: func(cmd *cobra.Command, args []string) error {
			principal := principalOf(args[0])
			rules, err := f.rules(principal)
			if err != nil {
				return err
			}
			if kind, _, _ := strings.Cut(principal, ":"); kind+":" != userPrincipal && kind != "Group" {
				return usagef("%s", rules[0].Warning())
			}
			for _, warning := range users.Warnings(rules) {
				c.process.notice(cmd)("warning: " + warning)
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.CreateACLs(ctx, principal, rules, f.dryRun)
			})
		},
	}
	f.add(cmd)
	return cmd
}

func deleteACLs(c *connection) *cobra.Command {
	var (
		f   aclFlags
		all bool
	)
	cmd := &cobra.Command{
		Use: "delete PRINCIPAL", Short: "Delete ACLs of a principal", SuggestFor: []string{"remove", "rm", "revoke"},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			principal := principalOf(args[0])
			var rules []auth.Rule
			if !all {
				rules, err = f.rules(principal)
			} else if len(f.allow)+len(f.deny) > 0 || cmd.Flags().Changed("host") {
				err = usagef("--all excludes --allow, --deny and --host")
			}
			if err != nil {
				return err
			}
			warnOfPrincipal(cmd, c, principal)
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.DeleteACLs(ctx, principal, rules, f.dryRun)
			})
		},
	}
	f.add(cmd)
	cmd.Flags().BoolVar(&all, "all", false, "delete all ACLs of the principal, also those that deny")
	return cmd
}
