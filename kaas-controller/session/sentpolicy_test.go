package session

import (
	"testing"

	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

func TestOnlyTheFirstPolicyIsSentWhole(t *testing.T) {
	newest := policy.New()
	sent := sentPolicy{newest: func() *policy.Policy { return newest }}
	var received *policy.Policy
	for i := range 3 {
		newest = newest.Clone()
		newest.Generation++
		deltas := 0
		err := sent.update(func(response *controllerv1.SessionResponse) (err error) {
			deltas += min(len(response.GetPolicyDelta()), 1)
			received, err = decodePolicy(received, response)
			return err
		})
		if err != nil || received.Version != newest.Version || (deltas == 1) != (i > 0) {
			t.Errorf("policy %d: %d deltas, received %+v: %v", i, deltas, received, err)
		}
	}
}
