// Package cleanupguard confirms a topic's settings before its leader deletes records by them.
//
// A partition has one copy, and any broker may lead it. So one broker's view of the settings is not
// enough: it may have been frozen while an administrator raised the retention, or have been started
// with other defaults than the rest. The settings of a topic are confirmed if all of these are true:
//
//   - This broker has applied everything that the active controller had decided a moment ago.
//   - Every other broker that is not fenced has answered.
//   - They all have the same value for each default of cleanup that the topic inherits.
//   - No fenced broker may have one that keeps records longer; see protection.CleanupDefaults.
//
// Otherwise retention and compaction wait, and the problems BrokerUnreachable and SettingsDiffer
// name the cause.
package cleanupguard

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/brokerconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// surveyLifetime is how long one survey answers for all partitions, of which thousands may ask in
	// one retention pass.
	surveyLifetime = time.Second
	surveyTimeout  = 10 * time.Second
)

// Cluster is what a guard needs of cluster.Cluster.
type Cluster interface {
	Refresh(context.Context) error
	Assignment() *assignment.Assignment
	PeerClient() *http.Client
}

// Options are all required.
type Options struct {
	Node    int32
	Cluster Cluster
	Catalog *catalog.Catalog
	// Values are this broker's settings, with the dynamic ones.
	Values func() config.Values
	Policy func() *policy.Policy
	Logger zerolog.Logger
}

// Guard is safe for concurrent use.
type Guard struct {
	options Options
	turn    chan struct{} // held during a survey, and guards last
	last    survey
}

// survey is one round of questions to the controller and the other brokers.
type survey struct {
	expires   time.Time
	differing []topicconfig.Key // whose defaults are not the same on all brokers
	err       error
}

// New returns a guard, which has no background work.
func New(o Options) *Guard { return &Guard{options: o, turn: make(chan struct{}, 1)} }

// Confirm returns the settings of a topic, or why they are in doubt; see
// storage.TakeOptions.ConfirmConfig.
func (g *Guard) Confirm(ctx context.Context, id uuid.UUID) (storage.Config, error) {
	s := g.recentSurvey(ctx)
	if s.err != nil {
		return storage.Config{}, s.err
	}
	topic, live := g.options.Catalog.Snapshot().ByID(id)
	if !live {
		return storage.Config{}, fmt.Errorf("topic %s is deleted", id)
	}
	for _, key := range s.differing {
		if _, own := topic.Overrides[key.Name]; !own {
			return storage.Config{}, fmt.Errorf("topic %s inherits %s, which differs between brokers", topic.Name, key.Broker)
		}
	}
	effective, _ := topicconfig.Resolve(g.options.Values(), topic.Overrides) // an invalid limit pauses the cleanup
	return effective.Storage(), nil
}

func (g *Guard) recentSurvey(ctx context.Context) survey {
	select {
	case g.turn <- struct{}{}:
		defer func() { <-g.turn }()
	case <-ctx.Done():
		return survey{err: context.Cause(ctx)}
	}
	if time.Now().Before(g.last.expires) {
		return g.last
	}
	// A result ages from the start of its survey, during which this process may have been frozen. A
	// failure ages from the end, so that the waiting partitions do not each wait for a timeout.
	s := survey{expires: time.Now().Add(surveyLifetime)}
	s.differing, s.err = g.findDiffering(ctx)
	if ctx.Err() != nil {
		return survey{err: context.Cause(ctx)}
	}
	if s.err != nil {
		s.expires = time.Now().Add(surveyLifetime)
	}
	g.logChange(s)
	g.last = s
	return s
}

func (g *Guard) findDiffering(ctx context.Context) ([]topicconfig.Key, error) {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	cluster := g.options.Cluster
	if err := cluster.Refresh(ctx); err != nil {
		return nil, fmt.Errorf("ask the active controller: %w", err)
	}
	client := cluster.PeerClient()
	if client == nil { // a single broker; a member has its client before it leads
		return nil, nil
	}
	brokers := cluster.Assignment().Brokers
	answers := brokerconfig.SharedMethod.CallAll(ctx, client, g.options.Node, brokers, peercall.None{})
	own := brokerconfig.Shared(g.options.Values())
	var differing []topicconfig.Key
	for _, key := range topicconfig.CleanupKeys() {
		for _, a := range answers {
			if a.Err != nil {
				return nil, fmt.Errorf("broker %d %w", a.Broker.ID, a.Err)
			}
			if a.Value[key.Broker].Effective != own[key.Broker].Effective {
				differing = append(differing, key)
				break
			}
		}
	}
	recorded := protection.CleanupDefaults(g.options.Policy().CleanupDefaults)
	for _, unconfirmed := range recorded.Unconfirmed(g.options.Values(), brokers, g.options.Node) {
		differing = append(differing, unconfirmed.Key)
	}
	return differing, nil
}

// logChange logs when cleanup begins to wait, and when it goes on.
func (g *Guard) logChange(s survey) {
	log := g.options.Logger
	switch before, now := g.last.brokerKeys(), s.brokerKeys(); {
	case (s.err == nil) == (g.last.err == nil) && slices.Equal(before, now):
	case s.err != nil:
		log.Warn().Err(s.err).Msg("retention and compaction wait, because the settings cannot be confirmed")
	case len(now) > 0:
		log.Warn().Strs("settings", now).Msg("retention and compaction wait in topics that inherit settings which differ between brokers")
	default:
		log.Info().Msg("the settings are confirmed: retention and compaction resume")
	}
}

func (s survey) brokerKeys() (names []string) {
	for _, key := range s.differing {
		names = append(names, key.Broker)
	}
	return names
}
