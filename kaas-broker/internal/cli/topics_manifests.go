package cli

import (
	"context"
	"maps"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// printManifests is `kaas topics describe -o yaml`. No names mean all topics but the internal ones.
func printManifests(cmd *cobra.Command, c *connection, names []string) error {
	asText := *c
	asText.output = formatText
	return run(cmd, &asText, "topics", writeManifests, func(ctx context.Context, client *admin.Client) ([]admin.Topic, error) {
		return client.DescribeSettings(ctx, names)
	})
}

func writeManifests(p *page, topics []admin.Topic) {
	for _, t := range topics {
		if p.failed(t.Name, t.Error) {
			continue
		}
		declared := manifest.Topic{Name: t.Name, Partitions: int32(len(t.Partitions)), Config: maps.Clone(t.Config)}
		if len(t.Partitions) > 0 && len(t.Partitions[0].Replicas) > 1 {
			declared.Replicas = int16(len(t.Partitions[0].Replicas))
		}
		// In a manifest, the key would turn retention off again after an operator has turned it on.
		delete(declared.Config, topicconfig.CleanupPaused)
		if topicconfig.IsCleanupPaused(t.Config) {
			p.warnings = append(p.warnings, "the manifest of "+t.Name+" leaves out "+topicconfig.CleanupPaused+", which kaas apply keeps")
		}
		document, err := declared.YAML()
		if err != nil {
			p.failed(t.Name, err.Error())
			continue
		}
		p.linef("---")
		for line := range strings.Lines(document) {
			p.linef("%s", strings.TrimSuffix(line, "\n"))
		}
	}
}
