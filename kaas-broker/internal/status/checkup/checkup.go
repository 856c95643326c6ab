// Package checkup collects what a broker reports to `kaas doctor`: facts for the checks, and
// diagnostics for a bug report. It works while storage hangs, and never reads records, credentials or
// the environment.
package checkup

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Options are the parts of an opened broker. Only Metrics may be nil.
type Options struct {
	*observe.Broker

	Values    func() config.Values
	Endpoints func() []assignment.Endpoint
	Metrics   http.Handler
	Now       func() time.Time
	// Files returns the limit of open files, and how many all partitions would need.
	Files func() (limit, needed int64)
}

// Collector answers the queries for one broker. It is safe for concurrent use.
type Collector struct {
	Options

	listing chan struct{} // lets at most one listing hang
}

// New returns a collector, which needs no closing.
func New(o Options) *Collector { return &Collector{Options: o, listing: make(chan struct{}, 1)} }

// Collect fills in everything but the producers. It hides no topic.
func (c *Collector) Collect(ctx context.Context, query adminapi.CheckupQuery) adminapi.Checkup {
	d := c.Describe()
	if query.OnlyVolumes {
		r := adminapi.Checkup{Broker: d.Node}
		addVolumes(&r, d)
		return r
	}
	acls := c.Config.Authorization
	healthHost, _, err := net.SplitHostPort(c.Config.Health.Address)
	r := adminapi.Checkup{
		Broker: d.Node, ClusterID: d.ClusterID, Version: d.Version,
		Time: c.Now(), Uptime: d.Uptime, Machine: machine(),
		InMemory: d.Mode == config.ModeDev, AllowUnsafe: c.Config.Storage.AllowUnsafe,
		Listeners:  c.listeners(),
		Authorizer: acls.Enabled, AllowUnruled: acls.AllowUnruled, AnonymousSuperUser: slices.Contains(acls.SuperUsers, "User:ANONYMOUS"),
		OpenACLs:   openACLs(c.Cluster.Policies().Current().Rules),
		LogLevel:   c.Config.Log.Level,
		AutoCreate: c.Config.Topics.AutoCreate, SoftDelete: c.Config.Topics.SoftDelete,
		Unsynced: c.topicsWith(func(e *topicconfig.Effective) bool { return e.FlushMessages > 1 }),
		Tiered:   c.Config.RemoteStorage.URL != "", RemoteDeleteDelay: c.Values().RemoteStorage().DeleteDelay,
		HealthOnNetwork: err == nil && !isLoopback(healthHost),
	}
	r.Machine.FileLimit, r.Machine.FilesNeeded = c.Files()
	if scraped := c.Scraped.Load(); scraped != nil {
		r.LastScrape = r.Time.Add(-time.Since(*scraped))
	}
	if known, _ := c.Cluster.Snapshots().Known(); known != nil {
		r.LastBackup, r.LastBackupElsewhere = new(known.LastBackup), known.Backup.LastElsewhere
	} else if r.InMemory { // which has no snapshots
		r.LastBackup = new(time.Time)
	}
	c.addStorage(ctx, &r, d)
	if query.Diagnostics {
		r.Diagnostics = c.diagnostics(ctx)
	}
	return r
}

func (c *Collector) listeners() (all []adminapi.Listener) {
	endpoints := c.Endpoints()
	for _, l := range c.Config.Listeners {
		all = append(all, adminapi.Listener{
			Name: l.Name, Loopback: isLoopback(l.Host), Encrypts: l.TLS != nil,
			Authenticates: l.SASL != nil || l.TLS != nil && l.TLS.ClientAuth == config.ClientAuthRequired,
			AdvertisesLoopback: slices.ContainsFunc(endpoints, func(e assignment.Endpoint) bool {
				return strings.EqualFold(e.Name, l.Name) && isLoopback(e.Host)
			}),
		})
	}
	return all
}

func isLoopback(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

func (c *Collector) topicsWith(has func(*topicconfig.Effective) bool) (set adminapi.TopicSet) {
	if defaults, _ := topicconfig.Resolve(c.Values(), nil); has(&defaults) { // usable even with an error
		return adminapi.TopicSet{Default: true}
	}
	for _, topic := range c.Catalog.Snapshot().Topics() {
		if !topic.Internal && has(&topic.Effective) {
			set.Topics = append(set.Topics, topic.Name)
		}
	}
	return set
}
