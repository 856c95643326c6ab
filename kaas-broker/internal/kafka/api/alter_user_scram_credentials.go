package api

// AlterUserScramCredentials, key 51, v0 (KIP-554).
//
// Clients send a salted and hashed password. The stored verifier can check a password, but cannot
// be used to authenticate. All valid users of a request are stored as one change. A user with any
// error is not changed at all.
//
// Deviations:
//   - One request may set or delete both mechanisms of a user, as in Kafka with ZooKeeper (Kafka
//     3.7 with KRaft: DUPLICATE_RESOURCE).
//   - An empty salt, or a salted password whose length is not that of the mechanism's hash, gets
//     UNACCEPTABLE_CREDENTIAL (Kafka accepts most of these, and authentication then fails).
//   - A change that is stored, but that a broker has not confirmed, gets REQUEST_TIMED_OUT with a
//     message that names the broker (Kafka: success).

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/adminauth"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// maxSalt bounds what a user takes in memory, in bytes. Kafka's tools make 16 to 26.
const maxSalt = 1024

// credential names what is changed: a user's password for one mechanism.
type credential struct {
	user      string
	mechanism int8
}

// credentialChange is one deletion or, with a verifier, one new password.
type credentialChange struct {
	credential

	name     string // of the mechanism
	verifier *auth.Verifier
}

func (h *Handlers) alterUserScramCredentials(ctx context.Context, r *protocol.Request, request *kmsg.AlterUserSCRAMCredentialsRequest) (kmsg.Response, error) {
	changes, errs := credentialChanges(request)
	users := make([]string, 0, len(changes))
	for _, change := range changes {
		users = append(users, change.user)
	}
	var missing map[string]bool
	failed := error(kerr.ClusterAuthorizationFailed)
	if h.mayCluster(r.Conn, auth.Alter) {
		missing, failed = h.alterCredentials(ctx, changes, errs)
	} else {
		clear(errs)
	}
	response := responseTo[*kmsg.AlterUserSCRAMCredentialsResponse](request)
	response.Results = []kmsg.AlterUserSCRAMCredentialsResponseResult{}
	for _, user := range once(users) {
		err := cmp.Or(errs[user], failed)
		if missing[user] {
			err = refuse(kerr.ResourceNotFound, "Attempt to delete a user credential that does not exist")
		}
		row := kmsg.NewAlterUserSCRAMCredentialsResponseResult()
		row.User = user
		row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "user "+user, err)
		response.Results = append(response.Results, row)
	}
	return response, ctx.Err()
}

// credentialChanges judges what can be judged without the policy. errs has the first error of each
// user, or nil.
func credentialChanges(request *kmsg.AlterUserSCRAMCredentialsRequest) (changes []credentialChange, errs map[string]error) {
	errs = make(map[string]error)
	seen := make(map[credential]bool)
	add := func(user string, mechanism int8, judge func(change *credentialChange) error) {
		change := credentialChange{credential: credential{user, mechanism}, name: mechanismName(mechanism)}
		var err error
		switch {
		case seen[change.credential]:
			err = refuse(kerr.DuplicateResource, "A user credential cannot be altered twice in the same request")
		case user == "":
			err = refuse(kerr.UnacceptableCredential, "Username must not be empty")
		case user == adminauth.User:
			err = refuse(kerr.UnacceptableCredential, "%s is who can read the cluster's data, and has no other password", adminauth.User)
		case change.name == "":
			err = refuse(kerr.UnsupportedSaslMechanism, "Unknown SCRAM mechanism")
		default:
			err = judge(&change)
		}
		seen[change.credential] = true
		errs[user] = cmp.Or(errs[user], err)
		changes = append(changes, change)
	}
	for _, deletion := range request.Deletions {
		add(deletion.Name, deletion.Mechanism, func(*credentialChange) error { return nil })
	}
	for i := range request.Upsertions {
		wanted := &request.Upsertions[i]
		add(wanted.Name, wanted.Mechanism, func(change *credentialChange) (err error) {
			change.verifier, err = newVerifier(change.name, wanted)
			return err
		})
	}
	return changes, errs
}

// mechanismName is empty for a number that stands for none.
func mechanismName(code int8) string {
	for _, mechanism := range scramMechanisms {
		if mechanism.code == code {
			return mechanism.name
		}
	}
	return ""
}

func newVerifier(mechanism string, wanted *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) (*auth.Verifier, error) {
	if len(wanted.Salt) > maxSalt {
		return nil, refuse(kerr.UnacceptableCredential, "the salt has more than %d bytes", maxSalt)
	}
	salt := bytes.Clone(wanted.Salt) // the request's memory is used again
	verifier, err := scram.FromSalted(mechanism, salt, wanted.SaltedPassword, int(wanted.Iterations))
	return &verifier, err
}

// alterCredentials applies the changes of all users without an error, as one change of the policy.
// missing are users that lack what they shall lose: nothing of theirs is changed.
func (h *Handlers) alterCredentials(ctx context.Context, changes []credentialChange, errs map[string]error) (missing map[string]bool, err error) {
	found := make(map[string]bool)
	err = h.changePolicy(ctx, func(next *policy.Policy) error {
		clear(found) // the edit may run again
		for _, change := range changes {
			_, has := next.Users[change.user][change.name]
			if change.verifier == nil && !has && errs[change.user] == nil {
				found[change.user] = true
			}
		}
		for _, change := range changes {
			if errs[change.user] == nil && !found[change.user] {
				change.apply(next.Users)
			}
		}
		return nil
	})
	if err != nil && !errors.Is(err, active.ErrUnconfirmed) {
		return nil, err
	}
	return found, err
}

func (c *credentialChange) apply(users map[string]policy.Verifiers) {
	verifiers := policy.Verifiers{}
	maps.Copy(verifiers, users[c.user])
	verifiers[c.name] = c.verifier
	if c.verifier == nil {
		delete(verifiers, c.name)
	}
	users[c.user] = verifiers
	if len(verifiers) == 0 {
		delete(users, c.user)
	}
}
