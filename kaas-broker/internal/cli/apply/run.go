package apply

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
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
	type loaded struct {
		objects  manifest.Objects
		problems []manifest.Problem
	}
	read, err := userfile.Await(ctx, func() (l loaded, _ error) {
		l.objects, l.problems = manifest.Load(o.Paths, o.Input)
		return l, nil
	})
	if err != nil {
		result.Error = "read manifests: " + err.Error()
		return result
	}
	if result.Problems = read.problems; len(read.problems) > 0 {
		return result
	}
	result.skipped = read.objects.Skipped
	if err := result.run(ctx, o, read.objects); err != nil {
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
	if len(objects.Topics) > 0 {
		defaults := sync.OnceValues(func() (config.Values, error) { return asking.CleanupDefaults(ctx) })
		if r.Topics, err = look(ctx, client, objects.Topics, defaults); err != nil {
			return asking.Explain(ctx, err)
		}
	}
	r.Users = lookAtUsers(ctx, client, objects.Users)
	request(ctx, asking, r.Topics, true)
	warnOfLosses(ctx, asking, r.Topics)
	if r.refused() || o.DryRun {
		return nil
	}
	r.begun = true
	request(ctx, asking, r.Topics, false)
	for i := range r.Topics {
		c := &r.Topics[i]
		c.Done = c.Action != None && len(c.Errors) == 0
	}
	steps := &users.Sequence{Cluster: client}
	for i := range r.Users {
		r.Users[i].execute(ctx, steps)
	}
	return steps.Unconfirmed
}
