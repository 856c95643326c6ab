package cli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/export"
)

// printManifests is `kaas topics describe -o yaml`. No names mean all topics but the internal ones.
func printManifests(cmd *cobra.Command, c *connection, names []string) error {
	return run(cmd, c, "topics", writeManifests, func(ctx context.Context, client *admin.Client) ([]admin.Topic, error) {
		return client.DescribeSettings(ctx, names)
	})
}

func writeManifests(p *page, topics []admin.Topic) {
	readable := slices.DeleteFunc(slices.Clone(topics), func(t admin.Topic) bool { return p.failed(t.Name, t.Error) })
	writeExport(p, export.OfTopics(readable))
}
