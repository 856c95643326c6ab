package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// The other cluster of a mirror command has the role "source" or "target", which also names its
// flag.

// remoteMetadataAge lets a retry find a new topic or coordinator at once.
const remoteMetadataAge = 100 * time.Millisecond

// readRemoteConfig returns the other cluster's client properties, without references to files.
func readRemoteConfig(cmd *cobra.Command, c *connection, role string) (string, error) {
	file := clientconfig.File{Path: cmd.Flag(role + "-config").Value.String(), Stdin: c.process.Stdin, Environ: c.process.Environ}
	if file.Path == "" {
		return "", usagef("--%s-config is missing: name a file of Kafka client properties, with the %[1]s's bootstrap.servers", role)
	}
	if err := checkTimeout(c.timeout); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), c.timeout)
	defer cancel()
	return file.Inline(ctx)
}

func connectRemote(ctx context.Context, properties string, dial clientconfig.Dialer, role string) (*kgo.Client, error) {
	remote, err := clientconfig.ParseInline(properties)
	if err != nil {
		return nil, err
	}
	client, err := kgo.NewClient(append(dial.AddTo(remote.Options()), kgo.ClientID("kaas"), kgo.DisableClientMetrics(), kgo.MetadataMinAge(remoteMetadataAge))...)
	if err != nil {
		return nil, fmt.Errorf("--%s-config: %w", role, err)
	}
	if err := clientconfig.Ping(ctx, client); err != nil {
		client.Close()
		return nil, fmt.Errorf("cannot connect to the %s at %s: %w (check the address and the security settings in --%[1]s-config)",
			role, strings.Join(remote.Servers, ", "), err)
	}
	return client, nil
}
