package watchdog_test

import (
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
	"github.com/kaas-rs/kaas/kaas-operator/internal/watchdog"
)

func TestTopicsAreMarkedOnceWhenTheLeaseStandsStill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, ctx := operatortest.New(t), t.Context()
		lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "kaas-controller"}}
		topic := &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "orders"}}
		if err := json.Unmarshal([]byte(`{"config": {"retention.ms": 1000}}`), &topic.Spec); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(api.Admin.Create(ctx, lease), api.Admin.Create(ctx, topic)); err != nil {
			t.Fatal(err)
		}
		w := watchdog.Watchdog{Reader: api.Client, Reporter: condition.Reporter{Client: api.Client, Events: api}, Namespace: "kafka"}
		var stale atomic.Bool
		var mu sync.Mutex // orders the test's reads of api before the watchdog's next check
		w.Stale = func(is bool) {
			mu.Lock()
			defer mu.Unlock()
			stale.Store(is)
		}
		go w.Start(ctx)
		writesAfter := func(delay time.Duration) int {
			time.Sleep(delay)
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			return api.Writes
		}
		for range 10 {
			if err := api.Admin.Update(ctx, lease); err != nil || writesAfter(29*time.Second) != 0 || stale.Load() {
				t.Fatalf("a topic is marked while the controller lives (%v)", err)
			}
		}
		if writesAfter(7*time.Second) != 1 || writesAfter(time.Hour) != 1 || !stale.Load() {
			t.Fatalf("%d writes", api.Writes)
		}
		if len(api.Events) != 1 || !strings.HasPrefix(api.Events[0], "orders: NoController") {
			t.Errorf("events: %q", api.Events)
		}
		if err := api.Admin.Update(ctx, lease); err != nil || writesAfter(6*time.Second) != 1 || stale.Load() {
			t.Errorf("a renewed Lease counts as stale (%v)", err)
		}
	})
}
