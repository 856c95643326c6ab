package admin

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
)

// Mirrors changes and describes mirrors, on the active controller. Package adminapi defines the
// keys.
type Mirrors interface {
	Change(ctx context.Context, name string, keys map[string]string, validateOnly bool) error
	// Describe describes one mirror, or for "" all.
	Describe(ctx context.Context, query adminapi.MirrorQuery) ([]adminapi.MirrorStatus, error)
	Check(ctx context.Context, name string, askSource bool) ([]adminapi.Finding, error)
	LocalRecords(ctx context.Context, name, topicID string) ([]adminapi.LocalRecords, error)
	// Inherited has the settings that topics have from the defaults of a source, by topic.
	Inherited(ctx context.Context) (map[string]map[string]string, error)
}

func (c *call) changeMirror(ctx context.Context, r adminapi.MirrorChange) (adminapi.None, error) {
	ctx, cancel := context.WithTimeout(ctx, controllerTimeout)
	defer cancel()
	return adminapi.None{}, c.Mirrors.Change(ctx, r.Name, r.Keys, r.DryRun)
}

// mirrorRecord never shows the source's properties, nor a refused value, which may be a password under a
// misspelled key.
func mirrorRecord(r adminapi.MirrorChange, _ adminapi.None, err error) record {
	if r.DryRun {
		return record{}
	}
	var details []string
	for _, key := range slices.Sorted(maps.Keys(r.Keys)) {
		detail := "set " + key
		if err == nil && key != adminapi.KeySource {
			detail += "=" + audit.Value(r.Keys[key])
		}
		details = append(details, detail)
	}
	return record{"IncrementalAlterConfigs", audit.Mirror(r.Name), strings.Join(details, "; ")}
}

func (c *call) describeMirrors(ctx context.Context, query adminapi.MirrorQuery) ([]adminapi.MirrorStatus, error) {
	ctx, cancel := context.WithTimeout(ctx, controllerTimeout)
	defer cancel()
	return c.Mirrors.Describe(ctx, query)
}

// checkMirror needs more than Describe, because the findings have settings of both clusters.
func (c *call) checkMirror(ctx context.Context, check adminapi.MirrorCheck) ([]adminapi.Finding, error) {
	if !c.hasACL(auth.Alter, auth.Cluster, auth.ClusterName) {
		if err := c.authorize(readingMirrors(auth.DescribeConfigs)); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, controllerTimeout)
	defer cancel()
	findings, err := c.Mirrors.Check(ctx, check.Name, !check.Offline)
	if !c.hasACL(auth.Describe, auth.Cluster, auth.ClusterName) { // as for DescribeAcls
		for i, f := range findings {
			if f.Kind == adminapi.ACLsOnlyHere || f.Kind == adminapi.UsersOnlyHere {
				findings[i].Names, findings[i].Advice = nil, "repeat the check with an ACL for Describe on the cluster, to list them"
			}
		}
	}
	return findings, err
}

func (c *call) listLocalRecords(ctx context.Context, query adminapi.LocalRecordsQuery) ([]adminapi.LocalRecords, error) {
	ctx, cancel := context.WithTimeout(ctx, controllerTimeout)
	defer cancel()
	return c.Mirrors.LocalRecords(ctx, query.Name, query.TopicID.String())
}

func (c *call) listInheritedSettings(ctx context.Context, _ adminapi.None) (adminapi.InheritedSettings, error) {
	ctx, cancel := context.WithTimeout(ctx, controllerTimeout)
	defer cancel()
	all, err := c.Mirrors.Inherited(ctx)
	maps.DeleteFunc(all, func(topic string, _ map[string]string) bool {
		return !c.hasACL(auth.DescribeConfigs, auth.Topic, topic)
	})
	return all, err
}
