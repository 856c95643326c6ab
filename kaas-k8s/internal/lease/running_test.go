package lease_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/lease"
)

func TestNoSecondClusterInOneStatefulSet(t *testing.T) {
	for name, c := range map[string]struct {
		holder               string
		stopped, unavailable bool
		installed            time.Duration // when the StatefulSet is created, from the start of the holder's term; 0 for never
		want                 string        // part of the error
	}{
		"first install":      {},
		"running cluster":    {holder: "kaas-1_a", want: "cluster old runs"},
		"stopped cluster":    {holder: "kaas-1_a", stopped: true, installed: -time.Hour, want: "kubectl delete lease kaas-controller --namespace data"},
		"unread StatefulSet": {holder: "kaas-1_a", stopped: true, want: "cluster old has run"},
		"installed again":    {holder: "kaas-1_a", stopped: true, installed: time.Second},
		"another release":    {holder: "kaas-two-1_a"},
		"no answer":          {unavailable: true, want: context.DeadlineExceeded.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newAPI(t)
				if c.installed != 0 {
					set := metav1.ObjectMeta{Namespace: "data", Name: "kaas", CreationTimestamp: metav1.NewTime(time.Now().Add(c.installed))}
					if err := a.Create(t.Context(), &appsv1.StatefulSet{ObjectMeta: set}); err != nil {
						t.Fatal(err)
					}
				}
				var holding sync.WaitGroup
				defer holding.Wait()
				term, stop := context.WithCancel(t.Context())
				defer stop()
				if c.holder != "" {
					holding.Go(func() { a.of("old").Hold(term, c.holder, 1, func(context.Context) {}) })
					synctest.Wait()
				}
				if c.stopped {
					stop()
				}
				a.unavailable.Store(c.unavailable)
				ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
				defer cancel()
				err := lease.RefuseSecondCluster(ctx, lease.Options{Client: a, Namespace: "data", StatefulSet: "kaas"})
				if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
					t.Errorf("error %v, want %q", err, c.want)
				}
			})
		})
	}
}
