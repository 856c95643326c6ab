package cli

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/manual"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/doctor"
)

func doctorCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "doctor", Short: "Check a cluster for production, or write a bug report", SuggestFor: []string{"report", "checklist"},
		Long: `kaas doctor checks the production checklist, as far as brokers can see it.

It prints each finding with its risk, its remedy and its page. It needs DescribeConfigs on the cluster.

--report writes a tar.gz archive instead, with the findings, the topics' settings, and the versions, settings,
problems, metrics, heartbeats, mounts and goroutines of all brokers. That also needs Alter on the cluster. The
archive has no records or credentials, but it has the names of hosts, topics, groups and users.

Exit codes: 0 no findings; 1 a finding, or something could not be checked; 2 wrong usage.
A check that is pending, for the first scrape or for a producer, neither passes nor fails.
With --report: 0 the archive was written; 1 it was not, or no broker has contributed to it.`,
		Example: `  kaas doctor --accept quotas,audit-log
  kaas doctor --report report.tar.gz`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
	}
	c := newConnection(cmd, p)
	c.diagnoses = true
	accepted := cmd.Flags().StringSlice("accept", nil, "do not fail for the check `NAME`; may be repeated")
	file := cmd.Flags().String("report", "", "write an archive for a bug report to the new `FILE`, or with - to standard output")
	_ = cmd.RegisterFlagCompletionFunc("accept", cobra.FixedCompletions(doctor.Names(), cobra.ShellCompDirectiveNoFileComp)) // the flag exists
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := cmp.Or(checkAccepted(*accepted), checkOutput(c.output), checkTimeout(c.timeout)); err != nil {
			return err
		}
		if cmd.Flags().Changed("report") {
			return writeBugReport(cmd, c, *file, *accepted)
		}
		var result doctor.Result
		err := run(cmd, c, "", writeChecks, func(ctx context.Context, client *admin.Client) (doctor.Result, error) {
			survey, err := client.Survey(ctx, c.cluster.Servers, adminapi.CheckupQuery{})
			result = doctor.Examine(&survey, *accepted)
			return result, err
		})
		if err == nil && !result.OK {
			return exitError(exitFailed)
		}
		return err
	}
	return cmd
}

// retiredCheck is no check, because every batch is validated, but scripts may still accept it.
const retiredCheck = "record-validation"

func checkAccepted(accepted []string) error {
	names := doctor.Names()
	for _, name := range accepted {
		if slices.Contains(names, name) || name == retiredCheck {
			continue
		}
		if nearest := configdef.Nearest(name, names); nearest != "" {
			return usagef("--accept: there is no check %q (did you mean %s?)", name, nearest)
		}
		return usagef("--accept: there is no check %q: want %s", name, strings.Join(names, ", "))
	}
	return nil
}

func writeChecks(p *page, result doctor.Result) {
	byState, byReason := map[doctor.State][]string{}, map[string][]string{}
	var reasons []string
	for _, c := range result.Checks {
		byState[c.State] = append(byState[c.State], c.Name)
		for _, reason := range c.Unknown {
			if !slices.Contains(reasons, reason) {
				reasons = append(reasons, reason)
			}
			if c.State == doctor.Unchecked {
				byReason[reason] = append(byReason[reason], c.Name)
			}
		}
		for _, note := range c.Notes {
			p.paragraph()
			p.linef("Note: %s", note)
		}
		if c.State != doctor.Failed {
			continue
		}
		p.paragraph()
		p.linef("Finding: %s", c.Name)
		for _, detail := range c.Details {
			p.linef("  - %s", detail)
		}
		p.linef("  Risk:   %s", c.Risk)
		p.linef("  Remedy: %s", c.Remedy)
		p.linef("  Page:   %s", c.Page)
	}
	for _, reason := range reasons {
		p.paragraph()
		p.linef("Not checked: %s", reason)
		if names := byReason[reason]; len(names) > 0 {
			p.linef("  %s", strings.Join(names, ", "))
		}
	}
	p.paragraph()
	if accepted := byState[doctor.Accepted]; len(accepted) > 0 {
		p.linef("Accepted: %s", strings.Join(accepted, ", "))
	}
	p.linef("Checks: %d passed, %d failed, %d not checked, %d accepted.",
		len(byState[doctor.Passed]), len(byState[doctor.Failed]), len(byState[doctor.Unchecked]), len(byState[doctor.Accepted]))
	if len(byState[doctor.Failed]) > 0 {
		p.linef("To accept a finding, add --accept NAME.")
	} else if !result.OK {
		p.linef("To do without a check, add --accept NAME.")
	}
	p.linef("Check by hand what brokers cannot see: %s", manual.Link(doctor.Checklist))
	if address := os.Getenv(manual.Variable); address != "" {
		if err := manual.Check(address); err != nil {
			p.warnings = append(p.warnings, manual.Variable+" is ignored: "+err.Error())
		}
	}
}
