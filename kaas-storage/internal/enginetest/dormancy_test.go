package enginetest_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

func TestIdlePartitionIsDormantUntilItIsUsed(t *testing.T) {
	for name, c := range map[string]struct {
		use        func(t *testing.T, p *storage.Partition)
		staysAwake bool
	}{
		"append":        {use: func(t *testing.T, p *storage.Partition) { appendDurable(t, p, records(t, "b", 1, 1)) }},
		"configuration": {use: func(_ *testing.T, p *storage.Partition) { p.SetConfig(p.Config()) }},
		"read that opens a file": {use: func(t *testing.T, p *storage.Partition) {
			section, err := p.Read(0, storage.ReadOptions{MaxBytes: 100, AtLeastOneBatch: true})
			must.Succeed(t, err)
			section.Release()
		}},
		"damage": {staysAwake: true, use: func(t *testing.T, p *storage.Partition) {
			must.Succeed(t, p.ReportDamage(t.Context(), storage.Finding{File: "other", What: "wrong"}, 0))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t, newFaulty(16<<20), storage.Options{RetentionInterval: -1})
				p := b.take()
				expect := func(when string, want bool) {
					t.Helper()
					if awake := len(b.engine.Awake()) == 1; awake != want {
						t.Errorf("%s: awake is %t, want %t", when, awake, want)
					}
				}
				appendDurable(t, p, records(t, "a", 1, 1))
				time.Sleep(time.Minute)
				expect("after an idle minute", false)
				c.use(t, p)
				expect("after the use", true)
				time.Sleep(time.Minute)
				expect("after another minute", c.staysAwake)
			})
		})
	}
}
