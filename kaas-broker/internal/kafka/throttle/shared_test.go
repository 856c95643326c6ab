package throttle_test

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
)

func TestUserWaitsForItsGroup(t *testing.T) {
	for shared, want := range map[string]bool{auth.ProduceByteRate: true, auth.FetchByteRate: false} {
		synctest.Test(t, func(t *testing.T) {
			by := throttling(limit("ANONYMOUS", auth.ProduceByteRate, 1000), limit("ada", auth.ProduceByteRate, 1000))
			by.Share(func(_, quota string) string { return map[string]string{shared: "shop."}[quota] })
			serve(t, by).dial(t).produce("app", 15_000)
			if wait := by.Hold(asked(kmsg.NewPtrProduceRequest()).Conn, int16(kmsg.Produce)); wait > 0 != want {
				t.Errorf("with a shared %s, the other user waits %v", shared, wait)
			}
		})
	}
}
