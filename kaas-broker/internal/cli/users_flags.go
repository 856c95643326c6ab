package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// What `kaas users` can do.
const (
	verbAdd      = "add"
	verbPassword = "password"
	verbList     = "list"
	verbRemove   = "remove"
)

// userPrincipal is what stands before a user's name in rules.
const userPrincipal = "User:"

// formatProperties is what `kaas users add` can print beside text and JSON.
const formatProperties = "properties"

// usersFlags are the flags and arguments of `kaas users`.
type usersFlags struct {
	verb, user string

	process      *Process
	cluster      clientconfig.Cluster
	passwordFile string
	grants       []string
	rules        []auth.Rule // what grants mean
	dryRun       bool
	output       string
	timeout      time.Duration
}

func (f *usersFlags) add(flags *pflag.FlagSet, p *Process) {
	flags.StringArrayVar(&f.grants, "allow", nil, "give a new user an `ACL`, such as 'read,write topic orders-*'; may be repeated")
	flags.StringVar(&f.passwordFile, "password-file", "", "take the password from `FILE`, or from standard input for -; without it you are asked, or get a random one")
	addDryRun(flags, &f.dryRun)
	addAdministered(flags, p, &f.cluster)
	flags.StringVarP(&f.output, "output", "o", formatText, "print `FORMAT`: text, json, or properties for a new user's client configuration")
	flags.DurationVar(&f.timeout, "timeout", defaultTimeout, "give up after `TIME`")
}

// check validates the command line, and fills in the fields that follow from it.
func (f *usersFlags) check(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return errors.New("what shall be done? Write add NAME, password NAME, list or remove NAME")
	}
	f.verb = args[0]
	if err := f.takeUser(cmd, args[1:]); err != nil {
		return err
	}
	setsPassword := f.verb == verbAdd || f.verb == verbPassword
	switch {
	case f.output != formatText && f.output != formatJSON && f.output != formatProperties:
		return fmt.Errorf("--output %s: want %s, %s or %s", f.output, formatText, formatJSON, formatProperties)
	case f.output == formatProperties && !setsPassword:
		return fmt.Errorf("--output %s is for add and password", formatProperties)
	case f.output == formatProperties && f.dryRun:
		return fmt.Errorf("--output %s needs a password, and --dry-run sets none", formatProperties)
	case f.passwordFile != "" && !setsPassword:
		return errors.New("--password-file is for add and password")
	case len(f.grants) > 0 && f.verb != verbAdd:
		return errors.New("--allow is for add; kaas acls and manifests of kind KafkaUser change the ACLs of existing users")
	case f.timeout <= 0:
		return fmt.Errorf("--timeout %v: want a time above 0, such as 30s", f.timeout)
	}
	for _, grant := range f.grants {
		rules, err := users.ParseGrant(userPrincipal+f.user, grant)
		if err != nil {
			return fmt.Errorf("--allow %w", err)
		}
		f.rules = append(f.rules, rules...)
	}
	return nil
}

// takeUser reads what stands behind the verb.
func (f *usersFlags) takeUser(cmd *cobra.Command, names []string) error {
	switch {
	case !slices.Contains([]string{verbAdd, verbPassword, verbList, verbRemove}, f.verb):
		return fmt.Errorf("%q is unknown: want add, password, list or remove%s", f.verb, suggestCommand(cmd, f.verb))
	case f.verb == verbList && len(names) > 0:
		return fmt.Errorf("unexpected argument %q: list shows all users", names[0])
	case f.verb == verbList:
		return nil
	case len(names) == 0 || names[0] == "":
		return fmt.Errorf("which user? Write kaas users %s NAME", f.verb)
	case len(names) > 1:
		return errors.New("unexpected second argument: a password is never an argument, which others could see; see --password-file")
	case strings.HasPrefix(names[0], userPrincipal):
		return fmt.Errorf("%q: write the name alone, %s", names[0], strings.TrimPrefix(names[0], userPrincipal))
	}
	f.user = names[0]
	return nil
}

const usersHelp = `kaas users manages the users that authenticate with a password, on any Kafka from version 2.7 on.

- --allow takes OPERATIONS TYPE NAME. Operations: read, write, create, delete, alter, describe, describe-configs,
  alter-configs, idempotent-write, cluster-action, all. Types: topic, group, transactional-id, and cluster without a name.
  A trailing star makes a prefix: orders-*. Consumers need to read their topics and their group.
- Passwords work for SCRAM-SHA-256 and SCRAM-SHA-512, and with kaas for PLAIN.
- Open connections stay open when a password is changed. kaas clients close ends them.
- kaas closes the connections of a removed user. Its DENY ACLs stay, because it may have another credential.
- To keep ACLs in files, use kaas apply with manifests of kind KafkaUser.

Exit codes: 0 it is done; 1 it is not, and the message says why; 2 wrong usage.`

const usersExamples = `Make the first user of a kaas that requires authentication, on a machine that has its data. You are asked for a password:
  kaas users add ada --data-dir /var/lib/kaas

Create a user with ACLs, authenticated as an administrator:
  kaas users add bob --allow 'read,write topic orders-*' --allow 'read group billing' --command-config admin.properties

Create a user for an application, and write its client properties to a private file:
  (umask 077; kaas users add shop --allow 'write topic orders' -o properties > shop.properties)
  kaas produce --topic orders --command-config shop.properties hello`
