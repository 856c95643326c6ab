package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// maxFindingNames bounds the names of a finding in text.
const maxFindingNames = 20

func checkMirror(c *connection) *cobra.Command {
	return &cobra.Command{
		Use: "check NAME", Short: "List what will not arrive, or will behave differently here", SuggestFor: []string{"verify", "diff", "compare"},
		Long: `kaas mirror check compares the topics, groups, settings, ACLs, quotas and users of both clusters. It also
lists the ACLs, quotas and SCRAM users that exist only here, such as those that were removed on the source.

Each finding says what to do. An error means that selected records or offsets are not being copied, and makes the
command exit with 1. A warning is a difference that may be intended, or something that the mirror's user may not read
on the source. The command changes nothing, and needs DescribeConfigs or Alter on the cluster.`,
		Args: oneName("mirror"), ValidArgsFunction: firstArgument(c.completeMirror),
		RunE: func(cmd *cobra.Command, args []string) error {
			return run(cmd, c, "findings", writeFindings, func(ctx context.Context, client *admin.Client) ([]adminapi.Finding, error) {
				return client.CheckMirror(ctx, args[0])
			})
		},
	}
}

func writeFindings(p *page, findings []adminapi.Finding) {
	if len(findings) == 0 {
		p.linef("No findings.")
	}
	var failed int
	for _, f := range findings {
		p.linef("%s: %s%s", f.Severity, f.Message, findingNames(f))
		if p.linef("  %s", f.Advice); f.Severity == adminapi.SeverityError {
			failed++
		}
	}
	if failed > 0 {
		p.failed("the copy is incomplete", counted(failed, "error"))
	}
}

// findingLine is a finding as a warning of another command.
func findingLine(f adminapi.Finding) string { return f.Message + findingNames(f) + "; " + f.Advice }

func findingNames(f adminapi.Finding) string {
	switch more := len(f.Names) - maxFindingNames; {
	case len(f.Names) == 0:
		return ""
	case more > 0:
		return fmt.Sprintf(" (%s, and %d more in kaas mirror check -o json)", strings.Join(f.Names[:maxFindingNames], ", "), more)
	}
	return " (" + strings.Join(f.Names, ", ") + ")"
}
