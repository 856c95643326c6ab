package cli

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

const flagHelp = "help"

// addHelp gives a tree its --help and its command help.
func addHelp(root *cobra.Command) {
	// Without a shorthand, pflag takes both -h and -help as a request for help.
	root.PersistentFlags().Bool(flagHelp, false, "print this text")
	root.PersistentFlags().Lookup(flagHelp).Hidden = true
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) { printHelp(cmd.OutOrStdout(), cmd) })
	root.SetHelpCommand(&cobra.Command{
		Use: "help [COMMAND...]", Short: "Print the help of a command",
		RunE: func(_ *cobra.Command, args []string) error {
			cmd, rest, _ := root.Find(args) // the root accepts any argument
			if len(rest) > 0 && cmd.HasSubCommands() {
				return unknownCommand(cmd, rest[0])
			}
			return cmd.Help()
		},
	})
	keepFlagOrder(root)
}

func keepFlagOrder(cmd *cobra.Command) {
	cmd.Flags().SortFlags, cmd.PersistentFlags().SortFlags = false, false
	for _, verb := range cmd.Commands() {
		keepFlagOrder(verb)
	}
}

// printHelp prints the first paragraph of Long, the usage lines, the examples, the flags, and the
// rest of Long.
func printHelp(out io.Writer, cmd *cobra.Command) {
	if !cmd.HasParent() {
		fmt.Fprint(out, config.Usage())
		return
	}
	summary, notes, _ := strings.Cut(cmd.Long, "\n\n")
	if summary == "" {
		summary = cmd.Short + "."
	}
	for _, paragraph := range []string{summary, usageLines(cmd), cmd.Example, flagLines(cmd)} {
		if paragraph != "" {
			fmt.Fprint(out, strings.TrimRight(paragraph, "\n"), "\n\n")
		}
	}
	if notes == "" {
		notes = exitCodes
	}
	fmt.Fprintln(out, strings.TrimRight(notes, "\n"))
}

const exitCodes = "Exit codes: 0 success; 1 failure, and standard error says why; 2 wrong usage."

func usageLines(cmd *cobra.Command) string {
	if !cmd.HasSubCommands() {
		return "Usage: " + synopsis(cmd) + " [flags]"
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 3, ' ', 0)
	prefix := "Usage:"
	for _, verb := range cmd.Commands() {
		fmt.Fprintf(table, "%-6s %s\t%s\n", prefix, synopsis(verb), verb.Short)
		prefix = ""
	}
	_ = table.Flush() // a Builder does not fail
	return text.String()
}

// synopsis is a command with its arguments, such as "kaas topics describe TOPIC...".
func synopsis(cmd *cobra.Command) string { return cmd.Parent().CommandPath() + " " + cmd.Use }

func flagLines(cmd *cobra.Command) string {
	cmd.InitDefaultHelpFlag() // adds the inherited flags
	if !cmd.Flags().HasAvailableFlags() {
		return ""
	}
	// The help omits the optional value of a boolean flag.
	const switchValue = "[=true|false]"
	return "Flags:\n" + strings.ReplaceAll(cmd.Flags().FlagUsages(), switchValue, strings.Repeat(" ", len(switchValue)))
}
