package topicrestore_test

import (
	"context"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const withStore = fromNightly + " --remote-storage test://store"

// playTiered leaves a snapshot in which one, two and three are in an object each, and four is
// local.
func playTiered(t *testing.T, o testcluster.Options, test func(s *site, store *remotetest.Fault)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store := remotetest.NewFault(remote.NewFS(vfs.NewMem(0)), nil)
		s := start(t, o, store)
		s.do("topics create orders -c remote.storage.enable=true -c local.retention.ms=1")
		for _, value := range []string{"one", "two", "three"} {
			s.do("produce -t orders " + value)
			time.Sleep(40 * time.Second)
		}
		s.do("topics alter orders --delete-config local.retention.ms", "produce -t orders four", "snapshots create nightly")
		if keys := s.objects("orders"); len(keys) != 3 {
			t.Fatalf("the store has %q", keys)
		}
		test(s, store)
	})
}

func (s *site) objects(topic string) (keys []string) {
	for o, err := range remote.All(s.t.Context(), s.store, "", "") {
		if must.Succeed(s.t, err); strings.Contains(o.Key, "/"+topic+"/") {
			keys = append(keys, o.Key)
		}
	}
	return keys
}

func TestRestoredTopicOwnsItsRemoteRecords(t *testing.T) {
	playTiered(t, single, func(s *site, store *remotetest.Fault) {
		s.expect("topics restore orders=copy"+fromNightly, 1, "only in remote storage", "!fetching")
		s.store = remote.NewFS(vfs.NewMem(0))
		s.expect("topics restore orders=copy --allow-gaps"+withStore, 1, "correct --remote-storage")
		s.store = store
		s.expect("topics restore orders=copy --dry-run"+withStore, 0, "remote size")
		original := s.objects("orders")[0]
		s.do("topics delete orders")
		s.expect("topics restore orders orders=copy"+withStore, 0, "orders: restored", "copy: restored")

		// Another cluster, which has had no tiered topic and so no owner token.
		other := start(s.t, testcluster.Options{Brokers: 1, Single: true, Beside: s.Cluster}, store)
		other.machine["/backup"] = s.Volume(testcluster.Data).Direct
		other.do("topics restore orders=moved --from /backup/.kaas-snapshots/nightly --remote-storage test://store")

		time.Sleep(75 * time.Minute) // the deleted topic's objects are purged
		if keys := s.objects("orders"); slices.Contains(keys, original) {
			s.t.Errorf("the store has %q", keys)
		}
		s.expectValues("orders", "one two three four")
		s.expectValues("copy", "one two three four")
		other.expectValues("moved", "one two three four")
		s.expectStored(testcluster.Data, "nightly")
	})
}

func TestMissingRemoteRecordsNeedConsent(t *testing.T) {
	for name, c := range map[string]struct {
		object    int
		truncated bool
		gap, left string
	}{
		"the first": {0, false, "0 to 0", "two three four"},
		"a middle":  {1, false, "0 to 1", "three four"},
		"the last":  {2, false, "0 to 2", "four"},
		"truncated": {1, true, "0 to 1", "three four"},
	} {
		t.Run(name, func(t *testing.T) {
			playTiered(t, single, func(s *site, store *remotetest.Fault) {
				key := s.objects("orders")[c.object]
				if must.Succeed(s.t, store.Delete(s.t.Context(), key)); c.truncated {
					must.Succeed(s.t, store.Put(s.t.Context(), key, remote.Bytes([]byte("short"))))
				}
				s.expect("topics restore orders=copy"+withStore, 1, "orders-0 lacks the offsets "+c.gap, "--allow-gaps", "!fetching")
				s.expect("topics restore orders=copy --allow-gaps"+withStore, 0, "copy-0 lacks the offsets "+c.gap)
				s.expectValues("copy", c.left)
				s.expect("topics restore orders=local --allow-gaps"+fromNightly, 0, "local-0 lacks the offsets 0 to 2")
				s.expectValues("local", "four")
			})
		})
	}
}

func TestControllerChecksTheCopies(t *testing.T) {
	playTiered(t, single, func(s *site, store *remotetest.Fault) {
		// The command's store accepts the copies, and they do not arrive.
		s.store = losingPuts{store}
		s.expect("topics restore orders=copy --allow-gaps"+withStore, 1, "remote store lacks records below offset 3")
		s.expect("topics describe copy", 1)
	})
}

type losingPuts struct{ remote.Store }

func (losingPuts) Put(context.Context, string, remote.Body) error { return nil }

func TestObjectsOfAnInterruptedRestoreArePurged(t *testing.T) {
	playTiered(t, single, func(s *site, store *remotetest.Fault) {
		ctx, cancel := context.WithCancel(s.t.Context())
		late := make(chan string, 3)
		store.Set(func(_ context.Context, op remotetest.Op) error {
			if op.Kind == remotetest.Put && op.After && strings.Contains(op.Key, "/copy/") {
				late <- op.Key
				cancel()
			}
			return nil
		})
		if r := s.run(ctx, "topics restore orders=copy"+withStore); r.Code != 1 || len(s.objects("copy")) == 0 {
			s.t.Fatalf("%+v", r)
		}
		time.Sleep(time.Minute)
		if keys := s.objects("copy"); len(keys) > 0 {
			s.t.Errorf("the store has %q", keys)
		}
		must.Succeed(s.t, store.Put(s.t.Context(), <-late, remote.Bytes([]byte("late"))))
		time.Sleep(61 * time.Minute)
		if keys := s.objects("copy"); len(keys) > 0 {
			s.t.Errorf("after a late PUT, the store has %q", keys)
		}
		s.expectStored(testcluster.Data, "nightly")
		s.expectValues("orders", "one two three four")
	})
}

func TestReservedIDServesOneAttempt(t *testing.T) {
	playTiered(t, testcluster.Options{Brokers: 3}, func(s *site, _ *remotetest.Fault) {
		s.killControllerAt(isStaging)
		s.expect("topics restore orders=copy"+withStore, 0, "gets another topic id", "copy: restored")
		time.Sleep(3 * time.Minute)
		if keys := s.objects("copy"); path.Dir(keys[0]) != path.Dir(keys[len(keys)-1]) {
			s.t.Errorf("the store has objects of two topic ids: %q", keys)
		}
		s.expectValues("copy", "one two three four")
	})
}
