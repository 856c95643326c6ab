package session

import (
	"fmt"
	"time"

	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// sentPolicy is the policy that the broker of one session has.
type sentPolicy struct {
	newest func() *policy.Policy
	last   *policy.Policy
}

// update sends the newest policy, unless the broker has it. Encoding a large one takes long, so the
// heartbeats continue meanwhile.
func (s *sentPolicy) update(send func(*controllerv1.SessionResponse) error) error {
	next := s.newest()
	if next == s.last {
		return nil
	}
	var response *controllerv1.SessionResponse
	encoded := make(chan error)
	go func() {
		var err error
		response, err = s.encode(next)
		encoded <- err
	}()
	for {
		select {
		case err := <-encoded:
			if err != nil {
				return err
			}
			s.last = next
			return send(response)
		case <-time.After(beat):
			_ = send(&controllerv1.SessionResponse{}) // a broken stream also fails the last send
		}
	}
}

func (s *sentPolicy) encode(next *policy.Policy) (*controllerv1.SessionResponse, error) {
	if s.last != nil {
		data, err := next.EncodeDelta(s.last)
		return &controllerv1.SessionResponse{Content: &controllerv1.SessionResponse_PolicyDelta{PolicyDelta: data}}, err
	}
	data, err := next.Encode()
	return &controllerv1.SessionResponse{Content: &controllerv1.SessionResponse_Policy{Policy: data}}, err
}

// decodePolicy returns the policy that results from a message, which may be last.
func decodePolicy(last *policy.Policy, response *controllerv1.SessionResponse) (*policy.Policy, error) {
	switch {
	case response.GetPolicy() != nil:
		return policy.Decode(response.GetPolicy())
	case response.GetPolicyDelta() == nil:
		return last, nil
	case last == nil:
		return nil, fmt.Errorf("%w: a delta came before the policy", errMessage)
	default:
		return last.ApplyDelta(response.GetPolicyDelta())
	}
}
