package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/secrets"
)

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2
)

// exitError ends a command that has already printed why it failed.
type exitError int

func (e exitError) Error() string { return "exit code " + strconv.Itoa(int(e)) }

// usageError means that the command line is wrong, and that nothing was done.
type usageError struct{ error }

// Error hides secrets, because these errors quote arguments.
func (e usageError) Error() string { return secrets.Hide(e.error.Error()) }

func usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// unknownCommand is the error for a word that names no subcommand of parent.
func unknownCommand(parent *cobra.Command, word string) error {
	if !parent.HasParent() {
		return usagef("%q is no command%s", word, suggestCommand(parent, word))
	}
	var verbs []string
	for _, verb := range parent.Commands() {
		verbs = append(verbs, verb.Name())
	}
	return usagef("%q is unknown: want %s%s", word, strings.Join(verbs, ", "), suggestCommand(parent, word))
}

// suggestCommand returns " (did you mean ...?)", or nothing if no subcommand is similar.
func suggestCommand(parent *cobra.Command, word string) string {
	var names []string
	for _, cmd := range parent.Commands() {
		names = append(names, cmd.Name())
	}
	nearest := configdef.Nearest(word, names)
	if nearest == "" && word != "" {
		parent.SuggestionsMinimumDistance = 2 // cobra also knows prefixes and SuggestFor
		if similar := parent.SuggestionsFor(word); len(similar) > 0 {
			nearest = similar[0]
		}
	}
	if nearest == "" {
		return ""
	}
	return fmt.Sprintf(" (did you mean %s %s?)", parent.CommandPath(), nearest)
}

// foreignFlags maps flags of kcat, rpk and Kafka's tools to the flags that do their job.
var foreignFlags = map[string]string{
	"brokers": "bootstrap-server", "broker-list": "bootstrap-server",
	"X": "command-config", "F": "command-config", "consumer.config": "command-config", "producer.config": "command-config",
	"c": "max-messages", "num": "max-messages",
	"f": "property", "K": "property",
	"G": "group", "J": "output", "read-committed": "isolation-level",
}

// flagError explains why the flags of a command cannot be parsed.
func flagError(cmd *cobra.Command, err error) error {
	if errors.Is(err, pflag.ErrHelp) {
		return err
	}
	// The flag probably belongs to the verb that was mistyped.
	if words := cmd.Flags().Args(); cmd.HasSubCommands() && len(words) > 0 && suggestCommand(cmd, words[0]) != "" {
		return unknownCommand(cmd, words[0])
	}
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) {
		if unknown.GetSpecifiedShortnames() != "" { // pflag quotes the rest of the word, which may be a password
			err = fmt.Errorf("unknown shorthand flag: -%s", unknown.GetSpecifiedName())
		}
		if ours := foreignFlags[unknown.GetSpecifiedName()]; cmd.Flag(ours) != nil {
			return usagef("%w (did you mean --%s?)", err, ours)
		}
		var names []string
		cmd.Flags().VisitAll(func(flag *pflag.Flag) { names = append(names, flag.Name) })
		if nearest := configdef.Nearest(unknown.GetSpecifiedName(), names); nearest != "" {
			return usagef("%w (did you mean --%s?)", err, nearest)
		}
	}
	return usageError{err}
}

// checkDashes refuses a long flag with one dash, which would be read as a short flag and its value:
// `produce -topic orders` would write "orders" to the topic "opic".
func checkDashes(cmd *cobra.Command, args []string) error {
	if cmd.DisableFlagParsing {
		return nil
	}
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end]
	}
	for i := 0; i < len(args); i++ {
		name, _, hasValue := strings.Cut(strings.TrimLeft(args[i], "-"), "=")
		flag := cmd.Flag(name)
		switch {
		case !strings.HasPrefix(args[i], "-") || flag == nil || name == flagHelp:
		case !strings.HasPrefix(args[i], "--"):
			return usagef("-%s needs two dashes: --%s", name, name)
		case !hasValue && flag.NoOptDefVal == "":
			i++ // its value
		}
	}
	return nil
}

// noArguments is cobra.NoArgs with this package's exit code. In a command with verbs, an argument
// is a mistyped verb.
func noArguments(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) == 0:
		return nil
	case cmd.HasSubCommands():
		return unknownCommand(cmd, args[0])
	default:
		return usagef("unexpected argument %q", args[0])
	}
}

// someNames requires at least one argument, and no empty one.
func someNames(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || slices.Contains(args, "") {
			return usagef("which %s? Write %s", what, synopsis(cmd))
		}
		return nil
	}
}

// oneName requires exactly one argument, which is not empty.
func oneName(what string) cobra.PositionalArgs {
	return cobra.MatchAll(someNames(what), func(cmd *cobra.Command, args []string) error { return noArguments(cmd, args[1:]) })
}
