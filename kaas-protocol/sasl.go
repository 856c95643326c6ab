package protocol

// SaslHandshake, key 17, v0-v1 (KIP-43).
//
// After v0, SASL tokens are sent without Kafka's request headers. After v1, they are sent in
// SaslAuthenticate requests.
//
// Deviations:
//   - The mechanism GSSAPI (Kerberos) is not supported.

// SaslAuthenticate, key 36, v0-v2 (KIP-152, KIP-368: re-authentication from v1).
//
// Deviations:
//   - SCRAM does not accept delegation tokens, which kaas does not issue.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// Kafka error codes about SASL.
const (
	unsupportedMechanism = 33
	illegalSASLState     = 34
	authenticationFailed = 58
)

// startSASLHandshake answers SaslHandshake (KIP-43). After version 0 tokens come without Kafka's
// headers, after version 1 in SaslAuthenticate requests.
func startSASLHandshake(_ context.Context, r *Request) FinishFunc {
	request := r.Message.(*kmsg.SASLHandshakeRequest)
	response := request.ResponseKind().(*kmsg.SASLHandshakeResponse)
	l := r.Conn.saslSession
	err := l.begin(request.Mechanism, request.Version == 0, time.Now())
	if errors.Is(err, errAuthNotPossible) {
		response.ErrorCode = illegalSASLState
		return answer(response)
	}
	for _, mechanism := range l.connection.listener.config.Mechanisms {
		response.SupportedMechanisms = append(response.SupportedMechanisms, mechanism.Name())
	}
	switch {
	case err == nil:
		return answer(response)
	case errors.Is(err, errMechanism):
		response.ErrorCode = unsupportedMechanism
	default:
		response.ErrorCode = illegalSASLState
	}
	return func(ctx context.Context) (Reply, error) { return l.refuse(ctx, r, response, err) }
}

// startSASLAuthenticate answers SaslAuthenticate (KIP-152).
func startSASLAuthenticate(_ context.Context, r *Request) FinishFunc {
	l := r.Conn.saslSession
	if l.underWay() {
		return func(ctx context.Context) (Reply, error) { return l.authenticate(ctx, r) }
	}
	response := r.Message.ResponseKind().(*kmsg.SASLAuthenticateResponse)
	response.ErrorCode = illegalSASLState
	response.ErrorMessage = kmsg.StringPtr("SaslAuthenticate needs a SaslHandshake before it")
	if l == nil || r.Conn.Principal() != "" {
		return answer(response)
	}
	return func(ctx context.Context) (Reply, error) { return l.refuse(ctx, r, response, errAuthOrder) }
}

// authenticate gives the token of a request to the mechanism.
func (l *saslSession) authenticate(ctx context.Context, r *Request) (Reply, error) {
	request := r.Message.(*kmsg.SASLAuthenticateRequest)
	response := request.ResponseKind().(*kmsg.SASLAuthenticateResponse)
	token, lifetime, err := l.step(ctx, request.SASLAuthBytes)
	if token == nil {
		token = []byte{} // the field has no null
	}
	response.SASLAuthBytes = token
	if err == nil {
		response.SessionLifetimeMillis = lifetime.Round(time.Millisecond).Milliseconds()
		return Reply{Message: response}, nil
	}
	if ctx.Err() != nil {
		return Reply{}, context.Cause(ctx)
	}
	text := auth.ErrRefused.Error()
	if errors.Is(err, auth.ErrRefused) {
		text = err.Error()
	}
	response.ErrorCode, response.ErrorMessage = authenticationFailed, &text
	return l.refuse(ctx, r, response, fmt.Errorf("%s: %w", l.mechanism.Name(), err))
}

// refuse answers a failed authentication and closes the connection. Both wait for the listener's
// FailureDelay, which slows down who tries passwords; meanwhile the request takes no memory from
// others.
func (l *saslSession) refuse(ctx context.Context, r *Request, response kmsg.Response, reason error) (Reply, error) {
	r.Forget()
	l.connection.because(fmt.Errorf("%w: %w", errAuthFailed, reason))
	delay := time.NewTimer(l.connection.listener.config.FailureDelay)
	defer delay.Stop()
	defer Pause(ctx)()
	select {
	case <-delay.C:
		return Reply{Message: response, Close: true}, nil
	case <-ctx.Done():
		return Reply{}, context.Cause(ctx)
	}
}
