package cli

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// completionTimeout is how long the Tab key may block a shell.
const completionTimeout = 2 * time.Second

func completionCommand(p *Process) *cobra.Command {
	return &cobra.Command{
		Use: "completion SHELL", Short: "Print the completion script for bash, zsh, fish or powershell",
		Long: `kaas completion prints a script with which bash, zsh, fish or powershell completes commands, flags, topics, groups and mirrors.

Names come from the cluster that the command line or the environment names, if it answers within two seconds.
Names with characters that a shell would interpret are not offered. Bash needs the package bash-completion.`,
		Example: `In the current shell:
  source <(kaas completion bash)
  source <(kaas completion zsh)
  kaas completion fish | source`,
		Args: oneName("shell"), ValidArgs: []string{"bash", "zsh", "fish", "powershell"},
		RunE: func(cmd *cobra.Command, args []string) error {
			switch root := cmd.Root(); args[0] {
			case "bash":
				return root.GenBashCompletionV2(p.Stdout, true)
			case "zsh":
				return root.GenZshCompletion(p.Stdout)
			case "fish":
				return root.GenFishCompletion(p.Stdout, true)
			case "powershell":
				return root.GenPowerShellCompletionWithDesc(p.Stdout)
			}
			return usagef("%q is unknown: want bash, zsh, fish or powershell", args[0])
		},
	}
}

// shellSafe matches names that every shell takes literally. Any client can choose a group's name,
// and completion scripts expand or insert what they get. A tab, a line break and a leading
// "_activeHelp_ " also have a meaning in cobra's protocol.
var shellSafe = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\pL\pN_.][\pL\pN_.:/+-]*$`) })

// lister fetches the names of one kind.
type lister func(client *admin.Client, ctx context.Context) ([]string, error)

// completeNames offers names from the cluster. It offers none, silently, if the cluster does not
// answer. cluster is called after the flags have been parsed.
func completeNames(cluster func() clientconfig.Cluster, list lister) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
		defer cancel()
		if choice := choiceOf(cmd); choice.file.Path == "-" || choice.resolve(ctx, cmd) != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		running := cluster()
		running.StartTimeout = nil
		names, _ := within(ctx, &connection{cluster: running, timeout: completionTimeout}, func(ctx context.Context, client *admin.Client) ([]string, error) {
			return list(client, ctx)
		})
		return slices.DeleteFunc(names, func(name string) bool {
			return !strings.HasPrefix(name, typed) || !shellSafe().MatchString(name) || slices.Contains(args, name)
		}), cobra.ShellCompDirectiveNoFileComp
	}
}

func (c *connection) complete(list lister) cobra.CompletionFunc {
	return completeNames(func() clientconfig.Cluster { return c.cluster }, list)
}

// firstArgument completes only the first argument of a command.
func firstArgument(complete cobra.CompletionFunc) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return complete(cmd, args, typed)
	}
}

func completeFlag(cmd *cobra.Command, flag string, complete cobra.CompletionFunc) {
	_ = cmd.RegisterFlagCompletionFunc(flag, complete) // fails only for a flag that does not exist
}

func completeOutput(cmd *cobra.Command) { completeFlag(cmd, "output", words(formatText, formatJSON)) }

func words(choices ...string) cobra.CompletionFunc {
	return cobra.FixedCompletions(choices, cobra.ShellCompDirectiveNoFileComp)
}
