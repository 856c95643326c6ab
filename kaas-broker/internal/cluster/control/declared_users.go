package control

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// DeclaredUsers manages users for a platform during one term. declare.Term documents the methods. It
// is safe for concurrent use.
type DeclaredUsers struct {
	term          *Term
	audit         *audit.Log
	confirmations confirmations
}

// NewDeclaredUsers returns the users of a term.
func NewDeclaredUsers(term *Term, log *audit.Log) *DeclaredUsers {
	return &DeclaredUsers{term: term, audit: log}
}

// Names lists the declared users, sorted.
func (u *DeclaredUsers) Names() []string {
	return slices.Sorted(maps.Keys(u.term.Policies.Current().Declared))
}

// Get returns the last applied declaration of a user.
func (u *DeclaredUsers) Get(name string) (d declare.DeclaredUser, known bool) {
	its, known := u.term.Policies.Current().Declared[name]
	return declare.DeclaredUser{Name: name, UID: its.UID, Spec: its.Spec}, known
}

// PasswordRevision is the revision of the last credential that a declaration has set, or "".
func (u *DeclaredUsers) PasswordRevision(name string) string {
	return u.term.Policies.Current().Declared[name].PasswordRevision
}

// Declare applies a declaration, waits for the brokers to confirm it, and returns its principal.
func (u *DeclaredUsers) Declare(ctx context.Context, d declare.DeclaredUser) (principal string, err error) {
	known, is := u.term.Policies.Current().Declared[d.Name]
	samePassword := d.Password == nil && !(d.RevokePassword && known.PasswordRevision != "")
	if is && known.UID == d.UID && bytes.Equal(known.Spec, d.Spec) && samePassword {
		return known.Principal, u.awaitConfirmed(ctx)
	}
	user, err := readDeclared(d)
	if err == nil && d.Password != nil {
		err = scram.Check(d.Password.Mechanism, d.Password.Verifier)
	}
	if err != nil {
		return "", declare.Refuse(err)
	}
	err = u.change(ctx, func(next *policy.Policy) error {
		err := next.Declare(d.Name, policy.Declaration{
			UID: d.UID, Principal: user.Principal, Rules: user.Rules, Limits: user.Quotas, Spec: d.Spec,
		})
		switch {
		case err != nil:
			return err
		case !user.Password || d.RevokePassword:
			next.UndeclarePassword(d.Name)
		case d.Password != nil:
			next.DeclarePassword(d.Name, *d.Password)
		}
		return nil
	})
	u.logChange(d.Name, "ApplyUser", user.Principal, userChanges(d), err)
	if err == nil {
		err = u.awaitConfirmed(ctx)
	}
	if errors.Is(err, policy.ErrDeclaredTwice) || errors.Is(err, policy.ErrTooLarge) {
		err = declare.Refuse(err)
	}
	return user.Principal, err
}

// Undeclare removes what a declaration has set; see policy.Policy.Undeclare.
func (u *DeclaredUsers) Undeclare(ctx context.Context, name string) error {
	declared, is := u.term.Policies.Current().Declared[name]
	if !is {
		return nil
	}
	err := u.change(ctx, func(next *policy.Policy) error {
		next.Undeclare(name)
		return nil
	})
	u.logChange(name, "DeleteUser", declared.Principal, "", err)
	if err != nil {
		return err
	}
	return u.awaitConfirmed(ctx)
}

// change makes an edit durable. It fails after the term, even if this broker has another one.
func (u *DeclaredUsers) change(ctx context.Context, edit func(next *policy.Policy) error) error {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	_, err := u.term.changePolicy(ctx, edit)
	// The change is in effect, and awaitConfirmed waits for the brokers. If a restart loses a
	// change that is not stored, the platform declares it again.
	if errors.Is(err, active.ErrUnconfirmed) || errors.Is(err, policy.ErrNotStored) {
		return nil
	}
	return err
}

// readDeclared reads a declaration as `kaas apply` reads a manifest.
func readDeclared(d declare.DeclaredUser) (manifest.User, error) {
	text, err := json.Marshal(map[string]any{
		"apiVersion": manifest.APIVersion, "kind": manifest.KindUser, "metadata": map[string]string{"name": d.Name}, "spec": d.Spec,
	})
	if err != nil {
		return manifest.User{}, fmt.Errorf("read the declaration: %w", err)
	}
	objects, problems := manifest.Read(manifest.KindUser, bytes.NewReader(text))
	if len(problems) > 0 {
		texts := make([]string, len(problems))
		for i, p := range problems {
			texts[i] = p.Field + ": " + p.Message
		}
		return manifest.User{}, errors.New(strings.Join(texts, "; "))
	}
	user := objects.Users[0]
	if user.Principal == "User:"+auth.Default {
		return manifest.User{}, fmt.Errorf("%s is no user's name", auth.Default)
	}
	for key, limit := range user.Quotas {
		if !(limit > 0) { // as Kafka's API has it
			return manifest.User{}, fmt.Errorf("spec.quotas: %s must be greater than 0; leave it out for no limit", key)
		}
	}
	return user, nil
}
