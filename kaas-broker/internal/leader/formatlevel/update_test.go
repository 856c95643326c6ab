package formatlevel

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

func TestChangeIsRepeatedAfterAResignationUnlessItHasLosses(t *testing.T) {
	for want, losses := range map[error]adminapi.Losses{ErrNotController: {}, ErrUnfinished: {ShareGroupCount: 1}} {
		ended := make(chan struct{})
		c := &controller{requests: make(chan request), ended: ended}
		go func() {
			(<-c.requests).answer <- acceptance{epoch: 1, losses: losses}
			close(ended)
		}()
		if err := (&Broker{active: c}).Update(t.Context(), Change{Level: 1, Downgrade: true, Unsafe: true}); !errors.Is(err, want) {
			t.Errorf("with the losses %+v: got %v, want %v", losses, err, want)
		}
	}
}
