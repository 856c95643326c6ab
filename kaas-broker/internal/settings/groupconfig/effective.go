package groupconfig

import (
	"strconv"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// Effective is what applies to one group: its own settings over the broker's.
type Effective struct {
	SessionTimeout, HeartbeatInterval, AssignmentInterval time.Duration
}

// Resolver gives the effective settings of groups on one broker.
type Resolver struct {
	started config.Values
	node    string
	policy  func() *policy.Policy
	cached  atomic.Pointer[defaults]
}

// defaults are the broker's settings under one policy.
type defaults struct {
	policy  *policy.Policy
	groups  config.ConsumerGroups
	shares  config.ShareGroups
	streams config.StreamsGroups
}

func (d *defaults) own(group string) map[string]string {
	if d.policy == nil {
		return nil
	}
	return d.policy.Groups[group]
}

// NewResolver returns the resolver of the broker with this id and these static settings. current
// returns the newest policy, or nil while there is none.
func NewResolver(started config.Values, brokerID int32, current func() *policy.Policy) *Resolver {
	return &Resolver{started: started, node: strconv.Itoa(int(brokerID)), policy: current}
}

// Of returns a group's settings. A value outside this broker's bounds is clamped: the bounds may
// have changed since it was stored. Of takes no lock, and allocates only after the policy has
// changed.
func (r *Resolver) Of(group string) Effective {
	d := r.defaults()
	own := d.own(group)
	return Effective{
		SessionTimeout:     duration(own[keySessionTimeout], d.groups.SessionTimeout),
		HeartbeatInterval:  duration(own[keyHeartbeatInterval], d.groups.HeartbeatInterval),
		AssignmentInterval: duration(own[keyAssignmentInterval], d.groups.AssignmentInterval),
	}
}

func (r *Resolver) defaults() *defaults {
	p := r.policy()
	if d := r.cached.Load(); d != nil && d.policy == p {
		return d
	}
	values := r.started
	if p != nil {
		values = values.Under(p.Settings[r.node], p.Settings[policy.AllBrokers])
	}
	d := &defaults{policy: p, groups: values.ConsumerGroups(), shares: values.ShareGroups(), streams: values.StreamsGroups()}
	r.cached.Store(d)
	return d
}

func duration(text string, bounds config.Bounded) time.Duration {
	if text == "" {
		return bounds.Default // ParseInt would allocate its error
	}
	ms, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		return bounds.Default
	}
	return bounds.Clamp(time.Duration(ms) * time.Millisecond)
}
