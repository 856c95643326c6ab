package lease_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/lease"
)

func TestNoSecondClusterInOneStatefulSet(t *testing.T) {
	for name, c := range map[string]struct {
		holder               string
		stopped, unavailable bool
		want                 string // part of the error
	}{
		"first install":   {},
		"running cluster": {holder: "kaas-1_a", want: "cluster old runs"},
		"deleted cluster": {holder: "kaas-1_a", stopped: true},
		"another release": {holder: "kaas-two-1_a"},
		"no answer":       {unavailable: true, want: context.DeadlineExceeded.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newAPI(t)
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
				err := lease.RefuseRunning(ctx, lease.Options{Client: a, Namespace: "data", StatefulSet: "kaas"})
				if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
					t.Errorf("error %v, want %q", err, c.want)
				}
			})
		})
	}
}
