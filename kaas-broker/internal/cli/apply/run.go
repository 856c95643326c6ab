package apply

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// Options say what to apply and where.
type Options struct {
	// Paths are files, folders or manifest.Input, at least one.
	Paths []string
	// Input is read for manifest.Input.
	Input io.Reader
	// Cluster is where the topics and users are.
	Cluster clientconfig.Cluster
	// DryRun ends before anything is changed.
	DryRun bool
}

// Run reads the manifests, looks at the cluster, and changes it when all manifests are valid and
// the brokers accept all changes. What goes wrong is part of the result. A deadline of ctx bounds
// it as a whole.
func Run(ctx context.Context, o Options) Result {
	result := Result{DryRun: o.DryRun, Topics: []Change{}}
	objects, problems, err := manifest.LoadWithin(ctx, o.Paths, o.Input)
	if err != nil {
		result.Error = err.Error()
		return result
	}
	if result.Problems = problems; len(problems) > 0 {
		return result
	}
	result.skipped = objects.Skipped
	if err := result.run(ctx, o, objects); err != nil {
		result.Error = err.Error()
	}
	return result
}

func (r *Result) run(ctx context.Context, o Options, objects manifest.Objects) error {
	client, err := admin.Connect(ctx, o.Cluster)
	if err != nil {
		return err
	}
	defer client.Close()
	asking := admin.New(client, time.Minute)
	if err := r.plan(ctx, asking, objects); err != nil || r.refused() || o.DryRun {
		return err
	}
	r.begun = true
	return r.execute(ctx, asking)
}

// plan compares the cluster with the manifests, and lets the brokers validate the changes.
func (r *Result) plan(ctx context.Context, cluster *admin.Client, objects manifest.Objects) (err error) {
	quotas := sync.OnceValues(func() (map[manifest.Subject]map[string]string, error) { return readQuotas(ctx, cluster) })
	r.Settings = lookAtSettings(ctx, cluster, objects.Settings, quotas)
	if len(objects.Topics) > 0 {
		defaults := sync.OnceValues(func() (config.Values, error) {
			if slices.ContainsFunc(r.Settings, func(c SettingsChange) bool { return c.changesCleanup() }) {
				return config.Values{}, errors.New("the manifests change the brokers' defaults too")
			}
			return cluster.CleanupDefaults(ctx)
		})
		if r.Topics, err = look(ctx, cluster, objects.Topics, defaults); err != nil {
			return err
		}
	}
	r.Users = lookAtUsers(ctx, cluster, objects, quotas)
	checkACLs(ctx, cluster, r.Users)
	request(ctx, cluster, r.Topics, true)
	alterSettings(ctx, cluster, r.Settings, true)
	alterQuotas(ctx, cluster, r.quotaChanges(), true)
	r.warnOfLosses(ctx, cluster)
	return nil
}

// execute changes the brokers' defaults only after all topics have their own settings, because a
// shorter default would delete the records that a topic's manifest keeps.
func (r *Result) execute(ctx context.Context, cluster *admin.Client) error {
	request(ctx, cluster, r.Topics, false)
	topicsDone := !r.refused()
	if topicsDone {
		alterSettings(ctx, cluster, r.Settings, false)
	}
	steps := &users.Sequence{Cluster: cluster}
	alterQuotas(ctx, steps, r.quotaChanges(), false)
	changeACLs(ctx, steps, r.Users) // last, because it may take this client's own permissions away
	for i := range r.Topics {
		c := &r.Topics[i]
		c.Done = c.Action != None && len(c.Errors) == 0
	}
	for i := range r.Users {
		c := &r.Users[i]
		c.Done = c.Action != None && len(c.Errors) == 0
	}
	for i := range r.Settings {
		c := &r.Settings[i]
		c.Done = c.Action != None && len(c.Errors) == 0 && (topicsDone || c.subject.IsQuota())
	}
	return steps.Unconfirmed
}
