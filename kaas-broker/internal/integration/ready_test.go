package integration_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// A broker whose requests hang is not ready, whatever its partitions say, and says so while it
// hangs.
func TestReadyMeansThatRequestsAreAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := make(chan struct{})
		b := open(t, broker.Options{WrapAPI: func(row protocol.API) protocol.API {
			start := row.Start
			row.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
				<-hang
				return start(ctx, r)
			}
			return row
		}})
		for _, most := range []time.Duration{2 * time.Second, 0} { // who asks later does not wait again
			begun := time.Now()
			if err := b.Ready(); err == nil || !strings.Contains(err.Error(), "requests are not answered for 2s") {
				t.Errorf("while they hang: %v", err)
			}
			if took := time.Since(begun); took > most {
				t.Errorf("answered after %v", took)
			}
		}
		close(hang)
		synctest.Wait()
		if err := b.Ready(); err == nil || !strings.Contains(err.Error(), "to go") {
			t.Errorf("when requests are answered, and partitions are not served: %v", err)
		}
	})
}
