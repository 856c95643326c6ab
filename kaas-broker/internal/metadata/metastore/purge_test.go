package metastore_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestRowStaysUntilItsObjectsArePurged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls, results := make(chan string, 10), make(chan error)
		p := start(t, vfs.NewMem(0), func(o *metastore.Options) {
			o.Purge = func(ctx context.Context, topic string, _ uuid.UUID) error {
				calls <- topic
				select {
				case err := <-results:
					return err
				case <-ctx.Done():
					return ctx.Err()
				}
			}
		})
		defer p.run(t)()
		ids := make(map[string]uuid.UUID)
		for _, name := range []string{"deleted", "kept", "later"} {
			topic, err := p.create(name, 1, nil)
			must.Succeed(t, err)
			ids[name] = topic.ID
		}
		expectAfter := func(wait time.Duration, wantRow bool, want ...string) {
			t.Helper()
			time.Sleep(wait)
			var got []string
			for len(calls) > 0 {
				got = append(got, <-calls)
			}
			if _, row := p.assignments.Current().Topic(ids["deleted"]); row != wantRow || !slices.Equal(got, want) {
				t.Fatalf("row: %t, purges: %v; want %t, %v", row, got, wantRow, want)
			}
		}
		must.Succeed(t, p.Keep(t.Context(), ids["kept"], 24*time.Hour))
		must.Succeed(t, p.remove("deleted"))
		expectAfter(59*time.Minute, true)
		expectAfter(2*time.Minute, true, "deleted")

		must.Succeed(t, p.remove("later"))
		expectAfter(time.Minute, true)
		if row, _ := p.assignments.Current().Topic(ids["later"]); row.Cleared.IsZero() {
			t.Error("a purge that hangs delays the removal of directories")
		}
		results <- errors.New("the store is down")
		expectAfter(2*time.Minute, true, "deleted")
		results <- nil
		expectAfter(time.Minute, false)
	})
}

func TestPurgeDelay(t *testing.T) {
	const delay = 10 * time.Hour
	for name, c := range map[string]struct{ ahead, behind time.Duration }{
		"the clocks agree":                        {},
		"the machine is behind at the deletion":   {behind: 5 * time.Minute},
		"the machine is ahead after the deletion": {ahead: 5 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				calls := make(chan string, 10)
				p := start(t, vfs.NewMem(0), func(o *metastore.Options) {
					o.Purge = func(_ context.Context, topic string, _ uuid.UUID) error {
						calls <- "purge " + topic
						return nil
					}
					o.PurgeDelay = metastore.PurgeDelay{
						Duration: func() time.Duration { return delay },
						Earlier:  func(now time.Time) time.Time { return now.Add(-c.ahead) },
						Later:    func(now time.Time) time.Time { return now.Add(c.behind) },
						HasObjects: func(_ context.Context, topic string, _ uuid.UUID) (bool, error) {
							calls <- "list " + topic
							return topic == "tiered", nil
						},
					}
				})
				defer p.run(t)()
				for _, name := range []string{"plain", "tiered"} {
					_, err := p.create(name, 1, nil)
					must.Succeed(t, err)
					must.Succeed(t, p.remove(name))
				}
				_, err := p.create("tiered", 1, nil)
				must.Succeed(t, err)
				expectAfter := func(wait time.Duration, wantRows int, want ...string) {
					t.Helper()
					time.Sleep(wait)
					var got []string
					for len(calls) > 0 {
						got = append(got, <-calls)
					}
					slices.Sort(got)
					if rows := len(p.assignments.Current().Topics()); rows != wantRows || !slices.Equal(got, want) {
						t.Fatalf("%d rows after the calls %q; want %d, %q", rows, got, wantRows, want)
					}
				}
				expectAfter(70*time.Minute, 2, "list plain", "list tiered")
				expectAfter(delay+c.ahead+c.behind-71*time.Minute, 2)
				expectAfter(2*time.Minute, 1, "purge tiered")
			})
		})
	}
}
