package cli

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/export"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// The exit codes of kubectl diff.
const (
	exitDiffers    = 1
	exitDiffFailed = 2
)

func diffCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "diff -f FILE", Short: "Show how a cluster differs from manifests", SuggestFor: []string{"compare", "drift"},
		Long: `kaas diff shows how the topics, users, ACLs, quotas and dynamic settings of any Kafka differ from manifests.

- It includes the objects that the files lack. A line with - is in the cluster, and one with + is in the files.
- It compares whether a user has a password. It does not compare replicas, or the values of passwords and sensitive settings.
- It changes nothing, and needs the same ACLs as kaas export. kaas apply --dry-run shows what kaas apply would change.

Exit codes, as for kubectl diff: 0 no differences; 1 differences; 2 failure or wrong usage, and standard error says why.`,
		Example: `Fail a job if the cluster has drifted, or if only its topics have:
  kaas diff -f cluster.yaml
  kaas diff -f topics/ --only topics`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		Annotations: map[string]string{annotationDiffCodes: "true"},
	}
	c := newConnection(cmd, p)
	paths := cmd.Flags().StringArrayP("filename", "f", nil, manifestsUsage)
	parts := addParts(cmd, "compare")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if len(*paths) == 0 {
			return usagef("no manifest is named: write -f FILE")
		}
		if err := cmp.Or(checkParts(*parts), checkOutput(c.output), checkTimeout(c.timeout)); err != nil {
			return err
		}
		return diff(cmd, c, *paths, *parts)
	}
	return cmd
}

// annotationDiffCodes marks a command whose failures must not look like differences.
const annotationDiffCodes = "kaas/diff-exit-codes"

// failureCode is the exit code for an error that is no wrong usage.
func failureCode(cmd *cobra.Command) int {
	if cmd.Annotations[annotationDiffCodes] != "" {
		return exitDiffFailed
	}
	return exitFailed
}

func diff(cmd *cobra.Command, c *connection, paths, parts []string) error {
	files, err := loadManifests(cmd, c, paths)
	if err != nil {
		return err
	}
	var (
		differences []export.Difference
		omitted     []string
	)
	err = run(cmd, c, "differences", writeDifferences, func(ctx context.Context, client *admin.Client) ([]export.Difference, error) {
		state, err := readState(ctx, client, parts)
		if err != nil {
			return nil, err
		}
		differences, omitted = state.Diff(files), state.Omitted
		return differences, nil
	})
	c.process.warn(cmd, omitted)
	if err == nil && len(differences) > 0 {
		return exitError(exitDiffers)
	}
	return err
}

func loadManifests(cmd *cobra.Command, c *connection, paths []string) (manifest.Objects, error) {
	ctx, stop := c.process.interruptible()
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	objects, problems, err := manifest.LoadWithin(ctx, paths, c.process.Stdin)
	if err != nil {
		return objects, err
	}
	for _, problem := range problems {
		c.process.notice(cmd)(problem.String())
	}
	if len(problems) > 0 {
		return objects, exitError(exitDiffFailed)
	}
	c.process.warn(cmd, objects.Skipped)
	return objects, nil
}

func writeDifferences(p *page, differences []export.Difference) {
	for _, d := range differences {
		switch place := fmt.Sprintf("%s:%d", d.Manifest.File, d.Manifest.Line); d.In {
		case export.InCluster:
			p.linef("%s: only in the cluster", d.Object)
		case export.InFiles:
			p.linef("%s: only in %s", d.Object, place)
		default:
			p.linef("%s: differs from %s", d.Object, place)
		}
		for _, f := range d.Fields {
			if f.Cluster != nil {
				p.linef("- %s: %s", f.Key, cmp.Or(*f.Cluster, `""`))
			}
			if f.Files != nil {
				p.linef("+ %s: %s", f.Key, cmp.Or(*f.Files, `""`))
			}
		}
	}
}
