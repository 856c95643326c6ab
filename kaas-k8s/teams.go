package k8s

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const (
	// teamsPath is where the chart mounts the teams.
	teamsPath     = "/var/run/kaas-teams/teams.json"
	maxTeamsBytes = 1 << 20
)

var errUnsafeTeams = errors.New("the broker's settings cannot keep teams apart")

// teamsFile is the file with the cluster's teams. The zero value has none.
type teamsFile struct {
	path          string
	home          string
	authorization Authorization
	latest        atomic.Pointer[teamsVersion]
}

// teamsVersion is one valid content of the file.
type teamsVersion struct {
	*teams.Teams

	data []byte
	// unknown: the file has been invalid since the start. Working without teams would revoke their users.
	unknown  bool
	replaced chan struct{}
}

func (f *teamsFile) current() *teamsVersion {
	if f.latest.Load() == nil {
		f.latest.CompareAndSwap(nil, &teamsVersion{replaced: make(chan struct{})})
	}
	return f.latest.Load()
}

// open reads the file for the first time. Its error stops the start; follow reports all others.
func (f *teamsFile) open(home string, a Authorization) error {
	f.home, f.authorization = home, a
	f.latest.Store(&teamsVersion{unknown: true, replaced: make(chan struct{})})
	if err := f.read(); errors.Is(err, errUnsafeTeams) {
		return err
	}
	return nil
}

// read takes the file's content. After an error the teams stay as they are.
func (f *teamsFile) read() error {
	last := f.current()
	data, err := userfile.ReadPromptly(f.path, maxTeamsBytes)
	if errors.Is(err, fs.ErrNotExist) && last.Teams == nil {
		data, err = []byte(`{"teams": []}`), nil
	}
	if err != nil || !last.unknown && bytes.Equal(data, last.data) {
		return err
	}
	next := &teamsVersion{data: data, replaced: make(chan struct{})}
	if next.Teams, err = teams.Parse(data, f.home); err != nil {
		return err
	}
	if why := unsafeSetting(f.authorization, next.Teams); why != "" {
		return fmt.Errorf("%w: %s", errUnsafeTeams, why)
	}
	f.latest.Store(next)
	close(last.replaced)
	return nil
}

// unsafeSetting repeats the chart's checks, which cannot see every source of settings.
func unsafeSetting(a Authorization, all *teams.Teams) string {
	switch {
	case all == nil:
		return ""
	case !a.Enabled:
		return "set authorization.type=simple"
	case a.AllowEveryone:
		return "remove allow.everyone.if.no.acl.found"
	}
	for _, principal := range a.SuperUsers {
		if team := all.PrincipalOwner(principal); team != nil {
			return fmt.Sprintf("the super user %s begins with the prefix of the team %s", principal, team.Namespace)
		}
	}
	if a.MapsPrincipals && !all.HasMappingRules() {
		return "set the principal mapping rules in auth.sslPrincipalMappingRules or broker.config, so that the operator knows of them"
	}
	return ""
}

// follow reads the file every second until ctx ends.
func (f *teamsFile) follow(ctx context.Context, report func(source string, problems []declare.Problem)) {
	for f.path != "" && resources.Sleep(ctx, time.Second) {
		var problems []declare.Problem
		if err := f.read(); err != nil {
			effect := "the former teams stay"
			if f.current().unknown {
				effect = "this broker applies no KafkaTopic and no KafkaUser"
			}
			problems = []declare.Problem{{Message: fmt.Sprintf("the teams in %s are not usable, so %s: %v", f.path, effect, err)}}
		}
		report("teams", problems)
	}
}

// run calls duty until ctx ends, and starts it again whenever the teams change.
func (f *teamsFile) run(ctx context.Context, duty func(context.Context, *teams.Teams)) {
	for ctx.Err() == nil {
		version := f.current()
		turn, end := context.WithCancel(ctx)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			if !version.unknown {
				duty(turn, version.Teams)
			}
		}()
		select {
		case <-version.replaced:
		case <-ctx.Done():
		}
		end()
		<-ended
	}
}

// topicLimit is declare.Platform.TopicLimit.
func (p *Pod) topicLimit(topic string) declare.TopicLimit {
	all := p.teams.current()
	team := all.Owner(topic)
	if team == nil {
		return declare.TopicLimit{Unread: all.unknown}
	}
	controller := p.topics.Load()
	return declare.TopicLimit{
		Prefix: team.Prefix, Team: team.Namespace, MaxPartitions: team.MaxPartitions, MaxBytes: team.MaxBytes,
		Unread: controller == nil || !controller.HasRead(team.Namespace),
	}
}

// prefixes is declare.Platform.TopicPrefixes.
func (f *teamsFile) prefixes() (all []string) {
	for _, team := range f.current().All() {
		all = append(all, team.Prefix)
	}
	return all
}

// quotaGroup is declare.Platform.QuotaGroup. The group's name is the prefix, which no user outside of
// the team can have. A quota that the team lacks, such as an administrator's default, is not shared.
func (f *teamsFile) quotaGroup(user, quota string) string {
	team := f.current().Owner(strings.TrimPrefix(user, "CN="))
	if team == nil || team.Quotas == nil {
		return ""
	}
	switch q := team.Quotas; {
	case quota == auth.ProduceByteRate && q.ProducerRate() != nil,
		quota == auth.FetchByteRate && q.ConsumerRate() != nil,
		quota == auth.RequestPercentage && q.RequestPercentage != nil,
		quota == auth.ControllerMutationRate && q.ControllerMutationRate != nil:
		return team.Prefix
	}
	return ""
}
