package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func mirrorCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "mirror", Aliases: []string{"mirrors"}, Short: "Copy another cluster at the same offsets, and take over from it",
		Long: `kaas mirror copies the records, topic settings and group offsets of another cluster, at the same offsets.

--bootstrap-server names the kaas that holds the copy. Its brokers read the source, and never write to it. A mirrored
topic is read-only until it is promoted. A change needs Alter on the cluster; list and describe need Describe.
Only push writes to another cluster.`,
		Example: `Move in from Kafka. Stop its clients before the last command:
  kaas mirror create old --source-config old.properties
  kaas mirror describe old --watch
  kaas mirror check old
  kaas mirror promote old --all`,
	}
	c := newConnection(cmd, p)
	defaultVerb(cmd, listMirrors(c))
	cmd.AddCommand(
		createMirror(c), alterMirror(c), describeMirror(c), checkMirror(c), rehearseMirror(c), promoteMirror(c),
		resyncMirror(c), copyACLs(c), pushMirror(c),
		setMirrorKey(c, admin.Paused, adminapi.KeyPaused, "true", &cobra.Command{
			Use: "pause NAME", Short: "Stop copying; the topics stay read-only", SuggestFor: []string{"stop"},
		}),
		setMirrorKey(c, admin.Resumed, adminapi.KeyPaused, "false", &cobra.Command{
			Use: "resume NAME", Short: "Continue a paused mirror", SuggestFor: []string{"start", "unpause"},
		}),
		setMirrorKey(c, admin.Deleted, adminapi.KeyDelete, "true", &cobra.Command{
			Use: "delete NAME", Short: "Delete a mirror whose topics are all promoted or deleted", SuggestFor: []string{"remove", "rm"},
		}),
	)
	return cmd
}

// setMirrorKey completes a verb that sets one key to a fixed value.
func setMirrorKey(c *connection, action admin.Action, key, value string, cmd *cobra.Command) *cobra.Command {
	var dryRun bool
	addDryRun(cmd.Flags(), &dryRun)
	cmd.Args, cmd.ValidArgsFunction = oneName("mirror"), firstArgument(c.completeMirror)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
			return client.ChangeMirror(ctx, args[0], action, map[string]string{key: value}, dryRun)
		})
	}
	return cmd
}

// completeMirror completes the name of a mirror, and after it the mirror's topics.
func (c *connection) completeMirror(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return c.complete((*admin.Client).MirrorNames)(cmd, args, typed)
	}
	return c.complete(func(client *admin.Client, ctx context.Context) ([]string, error) {
		return client.MirrorTopicNames(ctx, args[0])
	})(cmd, args[1:], typed)
}

// mirrorAndTopics requires a mirror, and either topics or the flag that selects them.
func mirrorAndTopics(flag string, set *bool) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := someNames("mirror")(cmd, args[:min(len(args), 1)]); err != nil {
			return err
		}
		regex, _ := cmd.Flags().GetBool("regex")
		isNoName := func(t string) bool { return t == "" || !regex && strings.ContainsAny(t, ",*") }
		switch topics := args[1:]; {
		case *set && len(topics) > 0:
			return usagef("--%s and the names of topics exclude each other", flag)
		case !*set && len(topics) == 0, slices.ContainsFunc(topics, isNoName):
			return usagef("which topics? Write their names after the mirror's, separated by spaces, or --%s", flag)
		}
		return nil
	}
}
