package users

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// scope is the Term as one namespace sees it. The users of other namespaces do not exist in it, and
// it confines each declaration just before it is stored. It is safe for concurrent use.
type scope struct {
	cluster   Term
	teams     *teams.Teams
	namespace string
	budget    *budget // nil beside the brokers

	shared    atomic.Pointer[map[string]bool] // topics of others that this namespace may read
	regranted chan struct{}                   // of capacity 1: shared has changed
	// writers has an element for each change under way. confineStored takes them all, so that it
	// neither misses a declaration nor undoes one.
	writers chan struct{}
}

// newScope returns the scope of o.Namespace. team is nil beside the brokers.
func newScope(cluster Term, o Options, team *teams.Team) *scope {
	s := &scope{
		cluster: cluster, teams: o.Teams, namespace: o.Namespace,
		regranted: make(chan struct{}, 1), writers: make(chan struct{}, workers),
	}
	s.shared.Store(new(map[string]bool))
	if team != nil {
		s.budget, s.writers = newBudget(len(o.Teams.All())), make(chan struct{}, teamWorkers)
		for _, name := range s.DeclaredUsers() {
			s.recount(name)
		}
	}
	return s
}

func (s *scope) owns(name string) bool { return s.teams.Owns(s.namespace, name) }

func (s *scope) confine(o *v1alpha1.KafkaUser) (*v1alpha1.KafkaUser, teams.Verdict) {
	return s.teams.ConfineUser(o, *s.shared.Load())
}

func (s *scope) EnforcesACLs() bool { return s.cluster.EnforcesACLs() }

func (s *scope) DeclaredUsers() []string {
	return slices.DeleteFunc(slices.Clone(s.cluster.DeclaredUsers()), func(name string) bool { return !s.owns(name) })
}

func (s *scope) DeclaredUser(name string) (d declare.DeclaredUser, known bool) {
	if !s.owns(name) {
		return d, false
	}
	return s.cluster.DeclaredUser(name)
}

func (s *scope) PasswordRevision(name string) string {
	if !s.owns(name) {
		return ""
	}
	return s.cluster.PasswordRevision(name)
}

func (s *scope) DeclareUser(ctx context.Context, d declare.DeclaredUser) (principal string, err error) {
	s.writers <- struct{}{}
	defer func() { <-s.writers }()
	if d.Spec, err = s.confineSpec(d); err != nil {
		return "", err
	}
	if err := s.budget.reserve(d); err != nil {
		return "", err
	}
	defer s.recount(d.Name)
	return s.cluster.DeclareUser(ctx, d)
}

func (s *scope) UndeclareUser(ctx context.Context, name string) error {
	if !s.owns(name) {
		return nil
	}
	s.writers <- struct{}{}
	defer func() { <-s.writers }()
	defer s.recount(name)
	return s.cluster.UndeclareUser(ctx, name)
}

// recount makes the budget follow what is stored of a user.
func (s *scope) recount(name string) {
	stored, _ := s.cluster.DeclaredUser(name)
	s.budget.set(name, stored.Spec)
}

// confineSpec returns what may be stored of a declaration. The error is a declare.ErrRefused.
func (s *scope) confineSpec(d declare.DeclaredUser) (json.RawMessage, error) {
	if s.teams == nil {
		return d.Spec, nil
	}
	o := &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Namespace: s.namespace, Name: d.Name}}
	if err := json.Unmarshal(d.Spec, &o.Spec); err != nil {
		return nil, declare.Refuse(fmt.Errorf("read the spec: %w", err))
	}
	switch confined, verdict := s.confine(o); {
	case verdict.Refused:
		return nil, declare.Refuse(errors.New(verdict.Message))
	case confined == o:
		return d.Spec, nil
	default:
		return json.Marshal(confined.Spec)
	}
}

// isConfined reports whether a stored declaration is within what its namespace may have now.
func (s *scope) isConfined(stored declare.DeclaredUser) bool {
	spec, err := s.confineSpec(stored)
	return err == nil && bytes.Equal(spec, stored.Spec)
}

// confineStored takes from the stored users what the namespace may no longer have. It needs neither
// their resources nor the queue, so a team cannot delay it. A user that cannot be narrowed is revoked.
func (s *scope) confineStored(ctx context.Context) error {
	for range cap(s.writers) {
		s.writers <- struct{}{}
	}
	names := s.DeclaredUsers()
	errs := make([]error, len(names))
	var work sync.WaitGroup
	for i, name := range names {
		if d, known := s.DeclaredUser(name); known && !s.isConfined(d) {
			work.Go(func() { // side by side, the changes share their writes
				defer s.recount(name)
				if d.Spec, errs[i] = s.confineSpec(d); errs[i] == nil {
					_, errs[i] = s.cluster.DeclareUser(ctx, d)
				}
				if errors.Is(errs[i], declare.ErrRefused) {
					errs[i] = s.cluster.UndeclareUser(ctx, name)
				}
			})
		}
	}
	work.Wait()
	for range cap(s.writers) {
		<-s.writers
	}
	return errors.Join(errs...)
}
