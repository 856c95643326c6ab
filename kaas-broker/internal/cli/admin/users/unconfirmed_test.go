package users_test

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// timingOut answers every change of a password with a timeout and a message.
type timingOut struct {
	message  string
	requests int
}

func (c *timingOut) Request(context.Context, kmsg.Request) (kmsg.Response, error) {
	c.requests++
	return &kmsg.AlterUserSCRAMCredentialsResponse{Results: []kmsg.AlterUserSCRAMCredentialsResponseResult{
		{User: "ada", ErrorCode: kerr.RequestTimedOut.Code, ErrorMessage: &c.message},
	}}, nil
}

func TestSequenceGoesOnAfterAnUnconfirmedStep(t *testing.T) {
	for message, stored := range map[string]bool{active.ErrUnconfirmed.Error() + ": brokers [3]": true, "nothing was changed": false} {
		cluster := &timingOut{message: message}
		steps := &users.Sequence{Cluster: cluster}
		_, err := users.RemovePassword(t.Context(), steps, "ada")
		if (err == nil) != stored || (steps.Unconfirmed != nil) != stored || (cluster.requests == 2) != stored {
			t.Errorf("%s: error %v, unconfirmed %v, %d requests", message, err, steps.Unconfirmed, cluster.requests)
		}
	}
}
