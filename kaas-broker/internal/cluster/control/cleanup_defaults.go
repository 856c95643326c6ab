package control

import (
	"context"
	"reflect"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/brokerconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// recordCleanupDefaults keeps policy.Policy.CleanupDefaults current until ctx ends. It asks the brokers
// after each change of them or of the dynamic settings, and goes on until all running ones agree.
func (t *Term) recordCleanupDefaults(ctx context.Context) {
	type inputs struct {
		brokers  []assignment.Broker
		settings map[string]map[string]string
	}
	var recorded *inputs
	for retry.Sleep(ctx, protectionsInterval) == nil {
		now := &inputs{t.Assignment().Brokers, t.policies.Current().Settings}
		if !reflect.DeepEqual(now, recorded) && t.storeCleanupDefaults(ctx, now.brokers) {
			recorded = now
		}
	}
}

// storeCleanupDefaults reports whether all running brokers have the same defaults, and those are stored.
func (t *Term) storeCleanupDefaults(ctx context.Context, brokers []assignment.Broker) (agreed bool) {
	if t.Config.Mode != config.ModeCluster {
		return true
	}
	client := t.brokers.PeerClient()
	if client == nil && t.hasLivePeers() {
		return false
	}
	own := t.Settings.Values()
	var answers []map[string]brokerconfig.SharedValue
	agreed = true
	for _, a := range brokerconfig.SharedMethod.CallAll(ctx, client, t.Config.BrokerID, brokers, peercall.None{}) {
		if a.Err != nil {
			agreed = false
			continue
		}
		answers = append(answers, a.Value)
	}
	stored := protection.CleanupDefaults(t.policies.Current().CleanupDefaults)
	next := stored.Update(own, answers, agreed && !protection.AnyFenced(brokers, t.Config.BrokerID))
	if !reflect.DeepEqual(stored, next) {
		_, err := t.policies.Change(ctx, func(p *policy.Policy) error {
			p.CleanupDefaults = next
			return nil
		})
		if err != nil {
			t.Logger.Debug().Err(err).Msg("cannot store the brokers' defaults of cleanup; retrying")
			return false
		}
	}
	return agreed && reflect.DeepEqual(stored.Update(own, answers, true), stored.Update(own, nil, true))
}

// longest follows the record, so a shorter period applies as soon as all brokers have it.
func (t *Term) longest(period protection.Period) func() time.Duration {
	return func() time.Duration { return period.Longest(t.Config, t.policies.Current()) }
}
