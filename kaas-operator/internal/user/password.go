package user

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
)

// passwordLength is that of generated passwords, as in Strimzi. They have 160 random bits.
const passwordLength = 32

func (r *Reconciler) providePassword(ctx context.Context, user *v1alpha1.KafkaUser) (outcome, error) {
	name, err := username(user)
	if err != nil {
		return outcome{}, err
	}
	if p := user.Spec.Authentication.Password; p != nil && p.SecretKey().Name == r.secretName(user.Name) {
		return outcome{}, problemf(reasonInvalid, "spec.authentication.password names the Secret %s, but that name belongs to kaas, "+
			"for the Secret that it creates for this user; move the password to a Secret of another name, such as %[1]s-password, "+
			"and name that one. Or set operator.secretPrefix in the chart, if there are no other users yet", p.SecretKey().Name)
	}
	connection, err := r.beside().connectionOf(ctx, user, pki.Pair{})
	if err != nil {
		return outcome{}, err
	}
	var state passwordState
	err = r.writeSecret(ctx, user, func(present secretData, rotate bool) (secretData, error) {
		state = readState(present)
		if err := r.followSpec(ctx, &state, user.Spec.Authentication, rotate); err != nil {
			return nil, err
		}
		state.expire()
		state.publish(user.Status.AppliedPasswordRevision, r.Overlap)
		return passwordData(state, name, connection)
	})
	return connection.qualify(passwordOutcome(state, r.secretName(user.Name))), err
}

// keepPassword returns the revision that stays in force while a user has a problem, or "" if the
// user has no password. A problem must not keep a revoked password alive: an overlap still ends,
// and a deleted Secret still takes its password along.
func (r *Reconciler) keepPassword(ctx context.Context, user *v1alpha1.KafkaUser) (revision string, err error) {
	secret := r.emptySecret(r.secretName(user.Name))
	err = r.Uncached.Get(ctx, client.ObjectKeyFromObject(secret), secret)
	if err != nil || !r.Owns(user, secret) || isOfPredecessor(secret, user) {
		return "", client.IgnoreNotFound(err)
	}
	state := readState(secret.Data)
	if state.expire() {
		if secret.Data[stateKey], err = json.Marshal(state); err == nil {
			err = r.Client.Update(ctx, secret)
		}
	}
	return state.Credential.Revision, err
}

// followSpec gives state the verifier or the password that the spec asks for.
func (r *Reconciler) followSpec(ctx context.Context, state *passwordState, a *v1alpha1.UserAuthentication, rotate bool) error {
	mechanism := strings.ToUpper(string(a.Type))
	switch {
	case a.Scram != nil:
		verifier := auth.Verifier{
			Salt: a.Scram.Salt, StoredKey: a.Scram.StoredKey, ServerKey: a.Scram.ServerKey, Iterations: int(a.Scram.Iterations),
		}
		if err := scram.Check(mechanism, verifier); err != nil {
			return problemf(reasonInvalid, "spec.authentication.scram: %v", err)
		}
		*state = passwordState{Credential: state.Credential}
		state.setVerifier(mechanism, verifier)
		return nil
	case a.Password != nil:
		password, source, err := r.readPassword(ctx, a.Password.SecretKey())
		if err != nil {
			return err
		}
		return state.setPassword(mechanism, password, source)
	case rotate || state.Newest == "":
		return state.setPassword(mechanism, generatePassword(), &passwordSource{Copyable: true})
	default:
		source, err := r.refreshSource(ctx, r.Client, state.Newest, state.NewestSource)
		if err != nil {
			return err
		}
		return state.setPassword(mechanism, state.Newest, source)
	}
}

func (r *Reconciler) readPassword(ctx context.Context, from v1alpha1.SecretKey) (string, *passwordSource, error) {
	secret, err := r.readNamed(ctx, from.Name, from.Key)
	if err != nil {
		return "", nil, err
	}
	password, err := userfile.Text(secret.Data[from.Key])
	if err != nil || password == "" || strings.ContainsFunc(password, unicode.IsControl) {
		return "", nil, problemf(reasonInvalid, "the password in the Secret %s has a line break or other bytes that are "+
			"not text; store it without them, for example with --from-literal", from.Name)
	}
	return password, sourceOf(secret), nil
}

func generatePassword() string { return (rand.Text() + rand.Text())[:passwordLength] }

// looksGenerated reports whether generatePassword can return this password.
func looksGenerated(password string) bool {
	return len(password) == passwordLength && strings.Trim(password, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == ""
}

func passwordData(state passwordState, name string, c connection) (secretData, error) {
	stored, err := json.Marshal(state)
	if err != nil {
		return nil, fmt.Errorf("encode the password's state: %w", err)
	}
	data := secretData{stateKey: stored, "username": []byte(name)}
	saslProperties := properties{"sasl.mechanism": state.Credential.Mechanism}
	if state.Published != "" {
		// A line break would end the JAAS string, and "${" would start a config provider's reference.
		quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`, "${", `$\{`).Replace
		data["password"] = []byte(state.Published)
		saslProperties["sasl.jaas.config"] = fmt.Sprintf(
			`org.apache.kafka.common.security.scram.ScramLoginModule required username="%s" password="%s";`,
			quote(name), quote(state.Published))
	}
	for key, value := range saslProperties {
		data[key] = []byte(value)
	}
	c.describe(data, saslProperties)
	return data, nil
}

func passwordOutcome(state passwordState, secret string) outcome {
	done := outcome{reason: reasonRotating, secret: secret, revision: state.Credential.Revision, due: state.OverlapEnd}
	switch {
	case state.awaitsBrokers():
		done.message = "the Secret " + secret + " gets the new password as soon as the brokers accept it"
	case !state.OverlapEnd.IsZero():
		done.reason = reasonRotated
		done.message = "the Secret " + secret + " has the new password; the previous one works until " +
			state.OverlapEnd.Format(time.RFC3339)
	default:
		done.reason, done.message = reasonReady, "the Secret "+secret+" has the user's credentials"
	}
	return done
}
