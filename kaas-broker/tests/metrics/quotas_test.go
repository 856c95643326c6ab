package metrics

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
)

func TestStoredQuotasAreCounted(t *testing.T) {
	m := start(t, broker.Options{})
	alter := func(user string, remove bool) {
		request := &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &user}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1 << 20, Remove: remove}},
		}}}
		if response, err := request.RequestWith(m.within(), m.client()); err != nil || response.Entries[0].ErrorCode != 0 {
			t.Fatalf("%+v, %v", response, err)
		}
	}
	alter("shop", false)
	alter("billing", false)
	m.await("kaas.cluster.quotas", "", 2)
	alter("shop", true)
	m.await("kaas.cluster.quotas", "", 1)
}
