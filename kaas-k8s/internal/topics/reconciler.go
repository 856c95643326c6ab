package topics

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const (
	// maxSteps ends a conflict with another controller that undoes each step. Reconciliation
	// resumes after a backoff.
	maxSteps = 12
	// refusedBackoff is the delay before a refused resource is retried: the cause may be outside of
	// it.
	refusedBackoff = time.Minute
)

// reconciler is a Controller's work for one namespace in one term.
type reconciler struct {
	options  Options
	team     *teams.Team // nil in the brokers' namespace
	term     Term
	view     *view
	queue    workqueue.TypedRateLimitingInterface[string] // names of topics
	source   *resources.Source
	outages  outages
	expiries expiries
	damage   atomic.Pointer[damageReport]
}

func (r *reconciler) work(ctx context.Context) {
	for {
		topic, over := r.queue.Get()
		if over {
			return
		}
		err := r.reconcile(ctx, topic)
		switch {
		case err == nil:
			r.queue.Forget(topic)
		case errors.Is(err, resources.ErrPaused):
			r.queue.AddAfter(topic, r.source.Pause())
		default:
			r.queue.AddRateLimited(topic)
			if ctx.Err() == nil && r.queue.NumRequeues(topic) == loggedAttempt {
				r.options.Logger.Warn().Err(err).Str("topic", topic).Msg("a topic and its KafkaTopic are not the same yet, trying again")
			}
		}
		r.queue.Done(topic)
	}
}

// loggedAttempt is the attempt whose failure is logged: earlier failures are mostly conflicts
// between concurrent changes.
const loggedAttempt = 5

// reconcile takes steps for a topic until there is nothing left to do.
func (r *reconciler) reconcile(ctx context.Context, topic string) error {
	for range maxSteps {
		s := r.situation(topic)
		if err := r.findLost(ctx, s); err != nil {
			return err
		}
		next := plan(s)
		switch next.do {
		case wait:
			return nil
		case show, refuse:
			r.view.forget(topic, s.live)
			if next.do == refuse {
				r.queue.AddAfter(topic, refusedBackoff)
			}
			return errors.Join(r.annotate(ctx, s), r.show(ctx, s, next))
		default:
		}
		err := r.take(ctx, s, next)
		if outcome, permanent := refusal(next.do, err); permanent {
			r.queue.AddAfter(topic, refusedBackoff)
			return r.show(ctx, s, outcome)
		}
		if err != nil {
			return errors.Join(fmt.Errorf("%s: %w", next.do, err), r.showTrouble(ctx, s, next.do, err))
		}
	}
	return errors.New("another client changes it too")
}

// showTrouble explains the delay in a resource's status, after the cluster has failed repeatedly.
func (r *reconciler) showTrouble(ctx context.Context, s *situation, do verb, err error) error {
	if r.queue.NumRequeues(s.topic) < loggedAttempt || do != declare && do != restore {
		return nil
	}
	return r.show(ctx, s, refused(reasonTrouble, "the topic is not as declared yet, kaas keeps retrying: %v", err))
}

// refusal turns an error that the resource's author must fix into a status.
func refusal(do verb, err error) (outcome step, permanent bool) {
	switch {
	case errors.Is(err, decl.ErrInvalidVolumeBinding) && (do == declare || do == restore):
		return refused(reasonInvalidBinding, "%s", bindingSentence(err)), true
	case errors.Is(err, decl.ErrRefused) && (do == declare || do == restore):
		return refused(reasonRefused, "%s", decl.ReasonOf(err)), true
	case do == follow && (apierrors.IsInvalid(err) || apierrors.IsForbidden(err) || apierrors.IsBadRequest(err)):
		return refused(reasonRefused, "a client has changed the topic, and this KafkaTopic cannot follow: %v", err), true
	}
	return step{}, false
}

// situation collects the current state of a topic and its resources.
func (r *reconciler) situation(topic string) *situation {
	now := r.term.Assignment()
	s := &situation{topic: topic, byID: r.ownByID(now), pool: r.term.Volumes(), gitWins: r.options.GitWins, teams: r.options.Teams}
	s.keepDeleted = r.options.KeepDeleted
	if s.foreign = !r.owns(topic); s.foreign {
		r.view.describe(s)
		return s
	}
	s.outlived, s.expiring = outlived(now, topic), r.expiries.describe(topic, rowsNamed(now, topic))
	if s.live, _ = now.Named(topic); s.live != nil {
		s.outside = r.term.OutsideBinding(s.live)
	}
	if left, offline := r.outages.graceLeft(topic, s.live); left > 0 {
		r.queue.AddAfter(topic, left)
	} else {
		s.offline = offline
	}
	s.damage = *r.damage.Load()
	r.view.describe(s)
	return s
}

// findLost completes a situation with the fields that its resource has lost.
func (r *reconciler) findLost(ctx context.Context, s *situation) (err error) {
	if len(s.resources) > 0 {
		s.lost, err = r.options.Pruning.Check(ctx, s.resources[0])
	}
	if len(s.lost) > 0 {
		r.queue.AddAfter(s.topic, pruning.Recheck)
	}
	return err
}

// outlived finds the topics of a name that were deleted while a resource declared them.
func outlived(now *assignment.Assignment, topic string) (found []*assignment.Topic) {
	for _, t := range rowsNamed(now, topic) {
		if (t.State == assignment.Deleting || t.State == assignment.SoftDeleted) && t.Declared != nil {
			found = append(found, t)
		}
	}
	return found
}

// rowsNamed returns the topics of a name, in every state.
func rowsNamed(now *assignment.Assignment, topic string) []*assignment.Topic {
	all := now.Topics()
	first, _ := slices.BinarySearchFunc(all, topic, func(t *assignment.Topic, name string) int { return strings.Compare(t.Name, name) })
	end := first
	for end < len(all) && all[end].Name == topic {
		end++
	}
	return all[first:end]
}

// describe adds what the view knows.
func (v *view) describe(s *situation) {
	v.mu.Lock()
	defer v.mu.Unlock()
	s.resources = v.namingLocked(s.topic)
	s.deletion = v.deletions[followed(s.live)]
	before := ""
	if s.live != nil && s.live.Declared != nil {
		before = s.live.Declared.Name
	}
	s.objectName = objectName(s.topic, before, func(name string) bool { return v.objects[name] == nil })
}

// followed is the resource that a topic has followed last; empty: none, or one that is not written
// yet.
func followed(row *assignment.Topic) types.UID {
	if row == nil || row.Declared == nil {
		return ""
	}
	return types.UID(row.Declared.UID)
}

// take executes one step. Each can be repeated.
func (r *reconciler) take(ctx context.Context, s *situation, next step) error {
	switch next.do {
	case remember:
		if followed(s.live) != "" {
			r.view.lose(s.topic)
		}
		_, err := r.term.Declare(ctx, s.topic, next.declaration)
		return err
	case declare:
		_, err := r.term.Declare(ctx, s.topic, next.declaration)
		return err
	case keep:
		return r.keep(ctx, s, next.row)
	case guard:
		return r.term.SetGuard(ctx, next.row.ID, next.guard)
	case spare:
		r.spare(ctx, s)
		return nil
	case release:
		return r.release(ctx, next.row)
	case makeWay:
		return r.makeWay(ctx, s, next.row)
	case restore:
		return r.restore(ctx, s, next.row)
	case remove:
		return r.remove(ctx, next.row)
	case write:
		return r.write(ctx, s, next.row)
	case follow:
		return r.follow(ctx, s.resources[0], next.row)
	case move:
		return r.move(ctx, s.resources[0], next)
	default:
		return nil
	}
}
