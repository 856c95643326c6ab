package cli

import (
	"context"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

const (
	flagSourceConfig = "source-config"
	flagFollowACLs   = "follow-acls"
)

func addSourceConfig(cmd *cobra.Command) {
	cmd.Flags().String(flagSourceConfig, "", "read the source's Kafka client properties, with bootstrap.servers, from `FILE`")
}

// mirrorPatterns are the options of create, alter and push that take a regular expression.
var mirrorPatterns = []struct{ flag, key, initial, usage string }{
	{"topics", adminapi.KeyTopics, adminapi.DefaultTopics, "copy the topics whose whole name matches `REGEX`"},
	{"exclude-topics", adminapi.KeyExcludeTopics, adminapi.DefaultExcludeTopics, "leave out the topics that match `REGEX`"},
	{"groups", adminapi.KeyGroups, adminapi.DefaultGroups, "copy the offsets of the groups that match `REGEX`"},
}

// mirrorOptions are the flags of create and alter.
type mirrorOptions struct {
	create bool
	rate   int64
	dryRun bool
}

func (o *mirrorOptions) add(cmd *cobra.Command) {
	addSourceConfig(cmd)
	for _, p := range mirrorPatterns {
		if !o.create {
			p.initial = ""
		}
		cmd.Flags().String(p.flag, p.initial, p.usage)
		completeFlag(cmd, p.flag, cobra.NoFileCompletions)
	}
	cmd.Flags().Int64Var(&o.rate, "max-bytes-per-second", 0, "let each broker fetch at most `N` bytes per second; 0 is no limit")
	cmd.Flags().Bool(flagFollowACLs, false, "copy the source's ACLs and quotas, and remove those that it revokes")
	addDryRun(cmd.Flags(), &o.dryRun)
}

// keys returns the options that were given.
func (o *mirrorOptions) keys(cmd *cobra.Command, c *connection) (keys map[string]string, err error) {
	keys = map[string]string{}
	for _, p := range mirrorPatterns {
		if flag := cmd.Flag(p.flag); flag.Changed {
			keys[p.key] = flag.Value.String()
			if err := checkPattern(p.flag, keys[p.key]); err != nil {
				return nil, err
			}
		}
	}
	if flag := cmd.Flag("max-bytes-per-second"); o.rate < 0 {
		return nil, usagef("--%s %d: want a number above 0, or 0 for no limit", flag.Name, o.rate)
	} else if flag.Changed {
		keys[adminapi.KeyMaxBytesPerSecond] = flag.Value.String()
	}
	if flag := cmd.Flag(flagFollowACLs); flag.Changed {
		keys[adminapi.KeyFollowACLs] = flag.Value.String()
	}
	if o.create || cmd.Flags().Changed(flagSourceConfig) {
		keys[adminapi.KeySource], err = readRemoteConfig(cmd, c, "source")
	}
	return keys, err
}

// bracketed matches the parts of a regular expression in which a comma separates no list.
var bracketed = regexp.MustCompile(`\{[^}]*\}|\[[^\]]*\]`)

// checkPattern also refuses a list as MirrorMaker takes it, which would silently match nothing.
func checkPattern(flag, pattern string) error {
	if _, err := regexp.Compile(pattern); err != nil {
		return usagef("--%s: %w; want a regular expression such as 'orders|payments-.*'", flag, err)
	}
	if strings.Contains(bracketed.ReplaceAllString(pattern, ""), ",") {
		return usagef("--%s is one regular expression: separate names with |, and write [,] for a comma", flag)
	}
	return nil
}

func createMirror(c *connection) *cobra.Command {
	options := mirrorOptions{create: true}
	cmd := &cobra.Command{
		Use: "create NAME --source-config FILE", Short: "Start to copy a cluster", SuggestFor: []string{"add", "new"},
		Long: `kaas mirror create starts to copy a cluster, including the topics and groups that it gets later.
It prints the findings of kaas mirror check.

The source's user needs Read, Describe and DescribeConfigs on the topics, and Describe on the groups. The command
reads the key stores and config providers that FILE names, and sends the credentials to kaas, which stores them
unencrypted. The source's addresses must be in the brokers' kaas.mirror.allowed.networks.

--follow-acls needs Describe and DescribeConfigs on the source cluster. The source's administrators then decide who
has access here, until all topics are promoted. It copies no passwords, and leaves alone the principals of KafkaUsers,
this cluster's own administrators, and the ACLs that the source never had.`,
		Example: `Copy some topics, at up to 50 MB/s for each broker:
  echo bootstrap.servers=kafka-1:9092 > old.properties
  kaas mirror create old --source-config old.properties --topics 'orders|payments-.*' --max-bytes-per-second 50000000`,
		Args: oneName("mirror"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			keys, err := options.keys(cmd, c)
			if err != nil {
				return err
			}
			return run(cmd, c, "results", writeNewMirrors, func(ctx context.Context, client *admin.Client) ([]admin.NewMirror, error) {
				return client.CreateMirror(ctx, args[0], keys, options.dryRun)
			})
		},
	}
	options.add(cmd)
	return cmd
}

func writeNewMirrors(p *page, created []admin.NewMirror) {
	for _, m := range created {
		s := m.Status
		if s == nil || m.Error != "" {
			writeOutcomes(p, []admin.Outcome{m.Outcome})
			continue
		}
		blocked := countTopics(s, adminapi.StateBlocked)
		p.linef("%s: mirroring %s of cluster %s, and the offsets of %s",
			m.Name, counted(len(s.Topics)-blocked, "topic"), s.SourceClusterID, counted(len(s.Groups), "group"))
		for _, f := range m.Findings {
			p.warnings = append(p.warnings, findingLine(f))
		}
		if blocked > 0 {
			p.warnings = append(p.warnings, counted(blocked, "topic")+" cannot be copied yet; kaas mirror describe "+m.Name+" says why")
		}
	}
}

func alterMirror(c *connection) *cobra.Command {
	var options mirrorOptions
	cmd := &cobra.Command{
		Use: "alter NAME", Short: "Change a mirror's patterns, credentials or other options", SuggestFor: []string{"update", "edit", "set"},
		Long: `kaas mirror alter changes the options that are given, and keeps the others.

--source-config replaces all client properties, and must lead to the same cluster. The topic patterns only select
new topics: to stop copying a topic, exclude it and then delete it, or promote it. --follow-acls=false keeps the
ACLs and quotas as they are.`,
		Args: oneName("mirror"), ValidArgsFunction: firstArgument(c.completeMirror),
		RunE: func(cmd *cobra.Command, args []string) error {
			keys, err := options.keys(cmd, c)
			if err != nil {
				return err
			}
			if len(keys) == 0 {
				return usagef("nothing to change: write --source-config, --topics, --exclude-topics, --groups, --max-bytes-per-second or --follow-acls")
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.ChangeMirror(ctx, args[0], admin.Altered, keys, options.dryRun)
			})
		},
	}
	options.add(cmd)
	return cmd
}
