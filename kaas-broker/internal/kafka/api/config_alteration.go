package api

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/brokerconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// alterTimeout is how long a request waits for its change, as long as clients do by default
// (request.timeout.ms): it has no time of its own.
const alterTimeout = 30 * time.Second

// alteration is one resource of a request that is to be configured.
type alteration struct {
	resource configResource
	changes  []topicconfig.Change
	// replace drops every setting that the changes do not name.
	replace bool
	err     error
}

// before is what the changes begin with.
func (a *alteration) before(current map[string]string) map[string]string {
	if a.replace {
		return nil
	}
	return current
}

// alter configures each resource that nothing speaks against, and leaves the errors of the others
// with them.
func (h *Handlers) alter(ctx context.Context, conn *protocol.Conn, all []*alteration, validateOnly bool) {
	twice := repeated(all, func(a **alteration) configResource { return (*a).resource })
	for _, a := range all {
		if twice[a.resource] {
			a.err = refuse(kerr.InvalidRequest, "the request names the resource more than once")
		} else {
			a.err = h.checkAlteration(conn, a)
		}
	}
	h.alterLevels(all, validateOnly)
	h.alterTopics(ctx, all, validateOnly)
	h.alterSettings(ctx, all, validateOnly)
}

// checkAlteration judges what can be judged without the resource's present settings.
func (h *Handlers) checkAlteration(conn *protocol.Conn, a *alteration) error {
	switch {
	case a.resource == (configResource{kind: kmsg.ConfigResourceTypeTopic}):
		return refuse(kerr.InvalidRequest, "topics have no common defaults that could be set here")
	case a.replace && a.resource.kind == kmsg.ConfigResourceTypeBrokerLogger:
		return refuse(kerr.InvalidRequest, "the levels of loggers cannot be replaced together: use IncrementalAlterConfigs")
	}
	if err := h.checkResource(a.resource); err != nil {
		return err
	}
	return h.mayConfig(conn, auth.AlterConfigs, a.resource)
}

// alterTopics configures all topics that nothing speaks against, as one change.
func (h *Handlers) alterTopics(ctx context.Context, all []*alteration, validateOnly bool) {
	var changes []metastore.Alteration
	var planned []*alteration
	values := h.values()
	for _, a := range all {
		if a.err != nil || a.resource.kind != kmsg.ConfigResourceTypeTopic {
			continue
		}
		changes = append(changes, metastore.Alteration{Topic: a.resource.name, Change: func(overrides map[string]string) error {
			next, err := topicconfig.Apply(values, a.before(overrides), a.changes)
			if err := topicconfig.CheckTransition(overrides, next, err); err != nil {
				return invalidConfig(err)
			}
			clear(overrides)
			maps.Copy(overrides, next)
			return nil
		}})
		planned = append(planned, a)
	}
	if len(changes) == 0 {
		return
	}
	ctx, end := context.WithTimeout(ctx, alterTimeout)
	defer end()
	for i, outcome := range h.Topics.AlterConfigs(ctx, changes, validateOnly) {
		planned[i].err = outcome.Err
		if errors.Is(outcome.Err, metastore.ErrUnknownTopic) {
			planned[i].err = h.unknownTopic(planned[i])
		}
	}
}

// unknownTopic says first what is wrong with the changes themselves, as Kafka does.
func (h *Handlers) unknownTopic(a *alteration) error {
	if _, err := topicconfig.Apply(h.values(), nil, a.changes); err != nil {
		return invalidConfig(err)
	}
	return refuse(kerr.UnknownTopicOrPartition, "topic %s does not exist", a.resource.name)
}

// errNothingNew keeps a policy from being written that says what the one before it says.
var errNothingNew = errors.New("nothing has changed")

// alterSettings configures all brokers, subscriptions and groups that nothing speaks against, as
// one change of the policy.
func (h *Handlers) alterSettings(ctx context.Context, all []*alteration, validateOnly bool) {
	var planned []*alteration
	for _, a := range all {
		if a.err == nil && a.resource.kind != kmsg.ConfigResourceTypeTopic && a.resource.kind != kmsg.ConfigResourceTypeBrokerLogger {
			planned = append(planned, a)
		}
	}
	if len(planned) == 0 {
		return
	}
	edit := func(next *policy.Policy) error {
		outcome := errNothingNew
		for _, a := range planned {
			var changed bool
			changed, a.err = h.alterPolicy(next, a)
			if changed {
				outcome = nil
			}
		}
		return outcome
	}
	if validateOnly {
		_ = edit(h.Policies.Current().Clone()) // each alteration has its own error
		return
	}
	ctx, end := context.WithTimeout(ctx, alterTimeout)
	defer end()
	// Like those of topics, settings are answered once they are durable: they revoke no access.
	defer worktime.Pause(ctx)()
	if _, err := h.Policies.Change(ctx, h.withinMemory(edit)); err != nil && !errors.Is(err, errNothingNew) && !errors.Is(err, active.ErrUnconfirmed) {
		for _, a := range planned {
			if a.err == nil {
				a.err = err
			}
		}
	}
}

// maxSubscriptions bounds those to metrics of clients: each may take 100 KB in every broker.
const maxSubscriptions = 100

// alterPolicy makes one alteration in a policy.
func (h *Handlers) alterPolicy(next *policy.Policy, a *alteration) (changed bool, err error) {
	if a.resource.kind == kmsg.ConfigResourceTypeGroupConfig {
		return h.alterGroup(next, a)
	}
	if a.resource.kind == kmsg.ConfigResourceTypeClientMetrics {
		settings, err := brokerconfig.ApplySubscription(a.before(next.Subscriptions[a.resource.name]), a.changes)
		if err != nil {
			return false, invalidSubscription(err)
		}
		if next.Subscriptions[a.resource.name] == nil && len(settings) > 0 && len(next.Subscriptions) >= maxSubscriptions {
			return false, refuse(kerr.PolicyViolation, "there are %d subscriptions already: delete one first", len(next.Subscriptions))
		}
		return replaced(next.Subscriptions, a.resource.name, settings), nil
	}
	key := settingsKey(a.resource.name)
	settings, err := brokerconfig.Apply(h.Config.Values, a.before(next.Settings[key]), a.changes, key != policy.AllBrokers)
	if err != nil {
		return false, invalidSetting(err)
	}
	return replaced(next.Settings, key, settings), nil
}

// replaced puts settings into a table, which has no row without any, and reports whether that is a
// change.
func replaced(table map[string]map[string]string, key string, settings map[string]string) bool {
	if maps.Equal(settings, table[key]) {
		return false
	}
	table[key] = settings
	if len(settings) == 0 {
		delete(table, key)
	}
	return true
}
