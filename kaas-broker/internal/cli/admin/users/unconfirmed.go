package users

import (
	"context"
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// Sequence sends the requests of one change of a user. When a step is stored but not confirmed by
// every broker, or is only in memory, the sequence goes on: stopping would leave a revocation half
// done. It is not safe for concurrent use.
type Sequence struct {
	Cluster kmsg.Requestor
	// Unconfirmed is what the brokers said of the last such step, nil if there was none.
	Unconfirmed error
}

// Request implements kmsg.Requestor. Rows that are stored but unconfirmed come back as successes.
func (s *Sequence) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	response, err := s.Cluster.Request(ctx, request)
	if err != nil {
		return response, err
	}
	switch r := response.(type) {
	case *kmsg.CreateACLsResponse:
		for i := range r.Results {
			s.note(&r.Results[i].ErrorCode, r.Results[i].ErrorMessage)
		}
	case *kmsg.DeleteACLsResponse:
		for i := range r.Results {
			s.note(&r.Results[i].ErrorCode, r.Results[i].ErrorMessage)
		}
	case *kmsg.AlterUserSCRAMCredentialsResponse:
		for i := range r.Results {
			s.note(&r.Results[i].ErrorCode, r.Results[i].ErrorMessage)
		}
	case *kmsg.AlterClientQuotasResponse:
		for i := range r.Entries {
			s.note(&r.Entries[i].ErrorCode, r.Entries[i].ErrorMessage)
		}
	}
	return response, nil
}

func (s *Sequence) note(code *int16, message *string) {
	if *code != kerr.RequestTimedOut.Code || message == nil {
		return
	}
	if strings.HasPrefix(*message, active.ErrUnconfirmed.Error()) || strings.HasPrefix(*message, policy.ErrNotStored.Error()) {
		*code, s.Unconfirmed = 0, errors.New(*message)
	}
}
