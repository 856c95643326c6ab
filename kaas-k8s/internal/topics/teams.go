package topics

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// HasRead reports whether the resources of a namespace have been listed since Run began. It takes no
// lock, and fits declare.Platform.TopicLimit.
func (c *Controller) HasRead(namespace string) bool {
	all := c.running.Load()
	return all != nil && (*all)[namespace] != nil && (*all)[namespace].view.answered.Load()
}

// forTeam returns the options for a team's namespace, which is no part of the brokers' Argo CD
// application.
func (o Options) forTeam(team *teams.Team) Options {
	o.Namespace, o.ArgoCD, o.Logger = team.Namespace, nil, o.Logger.With().Str("team", team.Namespace).Logger()
	return o
}

func (r *reconciler) owns(topic string) bool { return r.options.Teams.Owns(r.options.Namespace, topic) }

// ownTopics returns the topics that this namespace declares, in every state.
func (r *reconciler) ownTopics(a *assignment.Assignment) []*assignment.Topic {
	all := a.Topics()
	switch {
	case r.options.Teams == nil:
		return all
	case r.team == nil:
		return slices.DeleteFunc(slices.Clone(all), func(t *assignment.Topic) bool { return !r.owns(t.Name) })
	}
	first, _ := slices.BinarySearchFunc(all, r.team.Prefix, func(t *assignment.Topic, name string) int { return strings.Compare(t.Name, name) })
	end := first
	for end < len(all) && strings.HasPrefix(all[end].Name, r.team.Prefix) {
		end++
	}
	return all[first:end]
}

// ownByID finds a topic by its id. The topics of other namespaces are unknown.
func (r *reconciler) ownByID(a *assignment.Assignment) func(uuid.UUID) (*assignment.Topic, bool) {
	return func(id uuid.UUID) (*assignment.Topic, bool) {
		if row, known := a.Topic(id); known && r.owns(row.Name) {
			return row, true
		}
		return nil, false
	}
}

// foreignStatus is that of a resource for a topic of another namespace. It keeps the topic's name,
// by which the view finds the resource.
func foreignStatus(o *v1alpha1.KafkaTopic, all *teams.Teams) v1alpha1.KafkaTopicStatus {
	status := v1alpha1.KafkaTopicStatus{TopicName: o.Status.TopicName}
	status.Conditions = slices.DeleteFunc(slices.Clone(o.Status.Conditions), func(c metav1.Condition) bool { return c.Type != conditionReady })
	_, verdict := all.ConfineTopic(o)
	setReady(&status, o, metav1.ConditionFalse, reason(verdict.Reason), verdict.Message)
	return status
}

// shareProblems lets all namespaces use one answer of Options.Problems, which asks every broker.
func shareProblems(gather func(context.Context) ([]decl.Problem, bool)) func(context.Context) ([]decl.Problem, bool) {
	var (
		turn     = make(chan struct{}, 1)
		at       time.Time
		problems []decl.Problem
		complete bool
	)
	return func(ctx context.Context) ([]decl.Problem, bool) {
		turn <- struct{}{}
		defer func() { <-turn }()
		if time.Since(at) >= damageInterval/2 {
			problems, complete = gather(ctx)
			at = time.Now()
		}
		return problems, complete
	}
}
