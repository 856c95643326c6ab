package broker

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
	"github.com/kaas-rs/kaas/kaas-broker/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// DeclaredUser is an object outside of the cluster that declares rights and quotas of a principal.
type DeclaredUser = declare.DeclaredUser

// DeclaredUsers are the names of the objects that the cluster follows.
func (t *Term) DeclaredUsers() []string {
	return slices.Sorted(maps.Keys(t.broker.policies.Current().Declared))
}

// DeclaredUser is an object as it was when it was carried out last.
func (t *Term) DeclaredUser(name string) (d DeclaredUser, known bool) {
	its, known := t.broker.policies.Current().Declared[name]
	return DeclaredUser{Name: name, UID: its.UID, Spec: its.Spec}, known
}

// PasswordRevision returns the revision of the credential that an object gave last, or "".
func (t *Term) PasswordRevision(name string) string {
	return t.broker.policies.Current().Declared[name].PasswordRevision
}

// DeclareUser gives a principal the rights and quotas that an object declares, and returns the
// principal, such as User:ada. When an object is declared for the first time, they become what it
// says. From then on only what differs between two declarations is changed: what administrators have
// changed through Kafka since stays. A password that the object gave is removed when its Spec has
// no SCRAM type any more. It returns when every broker uses the result, but waits at most about
// 30 seconds for a broker that is frozen or cut off.
//
// The error is ErrRefused when the declaration has to change first.
func (t *Term) DeclareUser(ctx context.Context, d DeclaredUser) (principal string, err error) {
	known, is := t.broker.policies.Current().Declared[d.Name]
	samePassword := d.Password == nil && !(d.RevokePassword && known.PasswordRevision != "")
	if is && known.UID == d.UID && bytes.Equal(known.Spec, d.Spec) && samePassword {
		return known.Principal, t.awaitConfirmed(ctx)
	}
	user, err := readDeclared(d)
	if err == nil && d.Password != nil {
		err = scram.Check(d.Password.Mechanism, d.Password.Verifier)
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrRefused, err)
	}
	err = t.changePolicy(ctx, func(next *policy.Policy) error {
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
	if errors.Is(err, policy.ErrDeclaredTwice) || errors.Is(err, policy.ErrTooLarge) {
		err = fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return user.Principal, err
}

// UndeclareUser takes away what an object has given: it was deleted. It is no error if none of this
// name was declared.
func (t *Term) UndeclareUser(ctx context.Context, name string) error {
	if _, is := t.broker.policies.Current().Declared[name]; !is {
		return nil
	}
	return t.changePolicy(ctx, func(next *policy.Policy) error {
		next.Undeclare(name)
		return nil
	})
}

// HasRules reports whether this broker goes by rules. If not, everybody may do everything.
func (t *Term) HasRules() bool { return t.broker.config.Authorization.Enabled }

// readDeclared reads a declaration as `kaas apply` reads a manifest.
func readDeclared(d DeclaredUser) (manifest.User, error) {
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
