package topicrestore_test

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const keepForAnHour = "kaas.topic.soft.delete.ms=3600000"

func (s *site) restartAll() {
	for _, p := range s.Processes() {
		p.Kill()
	}
	time.Sleep(time.Second)
	s.Revive()
	time.Sleep(30 * time.Second)
}

// eachFile visits the entries of the data directory whose paths match, and returns those paths.
func (s *site) eachFile(pattern string, visit func(dir vfs.Dir, name string)) (paths []string) {
	match := regexp.MustCompile(pattern)
	for todo := []string{"."}; len(todo) > 0; todo = todo[1:] {
		dir, err := s.Volume(testcluster.Data).Direct.OpenDir(todo[0])
		if err != nil {
			continue // a heartbeat was renamed
		}
		entries, _ := dir.List()
		for _, e := range entries {
			at := path.Join(todo[0], e.Name)
			if e.IsDir {
				todo = append(todo, at)
			}
			if match.MatchString(at) {
				if paths = append(paths, at); visit != nil {
					visit(dir, e.Name)
				}
			}
		}
		dir.Close()
	}
	return paths
}

// flip changes a bit of some files. A second call undoes that.
func (s *site) flip(pattern string) {
	flipped := s.eachFile(pattern, func(dir vfs.Dir, name string) {
		data, err := vfs.ReadFile(dir, name, 1<<20)
		must.Succeed(s.t, err)
		data[64] ^= 1
		must.Succeed(s.t, vfs.WriteFileAtomic(dir, name, data))
	})
	if len(flipped) == 0 {
		s.t.Fatalf("nothing matches %s", pattern)
	}
}

func (s *site) begin(producer *kgo.Client, topic, value string) {
	s.t.Helper()
	must.Succeed(s.t, producer.BeginTransaction())
	must.Succeed(s.t, producer.ProduceSync(s.t.Context(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr())
}

func TestSafeguardsOutlastARetryAndARestart(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Settings: []string{keepForAnHour}}, func(s *site) {
		s.do("produce -t orders old", "produce -t scrubbed one", "produce -t fetched one", "produce -t offline one",
			"topics clone orders copy", "topics delete orders", "produce -t orders new")
		must.Succeed(s.t, s.Process(1).Stop())
		s.flip(`^(scrubbed|fetched)/.*\.log$`)
		s.flip(`^offline/.*/manifest\.`)
		s.restartAll()
		s.expect("consume -e -t fetched", 1)
		time.Sleep(15 * time.Second)
		s.expect("status", 1, "fetched-0", "!scrubbed-0")
		s.restartAll()
		s.expect("status", 1, "fetched-0")
		s.expect("snapshots create nightly --allow-incomplete --dry-run", 0, "warning: snapshot nightly would be incomplete", "offline-0")
		s.do("snapshots create nightly --allow-incomplete")
		s.expect("snapshots verify --records /data/.kaas-snapshots/nightly", 1, "scrubbed-0")
		for _, event := range []func(){func() {}, func() {}, s.restartAll} {
			event()
			time.Sleep(time.Minute)
			s.expect(undelete, 1, "has had records")
			s.expect("snapshots create other", 1, "offline-0")
			s.expect("snapshots verify --share 1% /data/.kaas-snapshots/nightly", 1, "scrubbed-0")
			s.expect("repair-volumes --data-dir /data", 1, "is in use")
			s.expect("status", 1, "scrubbed-0", "fetched-0", "offline-0", "of topic copy are off", "its earlier records expire")
		}
	})
}

func TestDryRunFindingOutlastsARestart(t *testing.T) {
	const first = `^orders/.*/0{20}\..*\.`
	zero := func(s *site, pattern string) {
		s.eachFile(pattern, func(dir vfs.Dir, name string) {
			file, err := dir.Stat(name)
			must.Succeed(s.t, err)
			must.Succeed(s.t, vfs.WriteFileAtomic(dir, name, make([]byte, file.Size)))
		})
	}
	for name, c := range map[string]struct {
		damage func(*site)
		commit error
	}{
		"a wrong bit":                {func(s *site) { s.flip(first + "log$") }, kerr.ConcurrentTransactions},
		"a zeroed segment":           {func(s *site) { zero(s, first+"log$") }, kerr.ConcurrentTransactions},
		"a zeroed transaction index": {func(s *site) { zero(s, first+"txnindex$") }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, testcluster.Options{Brokers: 1}, func(s *site) {
				s.do("topics create orders -p 1")
				open := s.client(kgo.TransactionalID("open"), kgo.TransactionTimeout(10*time.Minute))
				aborted := s.client(kgo.TransactionalID("aborted"))
				s.begin(open, "orders", "open")
				s.begin(aborted, "orders", "aborted")
				must.Succeed(s.t, aborted.EndTransaction(s.t.Context(), kgo.TryAbort))
				for range 2 { // no later leader verifies the first segment
					s.do("produce -t orders later")
					must.Succeed(s.t, s.Process(1).Stop())
					s.restartAll()
				}
				c.damage(s)
				s.expect("repair-partition orders 0 --dry-run", 0, "would be repaired")
				s.restartAll()
				s.expect("status", 1, "orders-0 is damaged")
				if c.commit != nil {
					id, epoch, err := open.ProducerID(s.t.Context())
					must.Succeed(s.t, err)
					commit := kmsg.EndTxnRequest{TransactionalID: "open", ProducerID: id, ProducerEpoch: epoch, Commit: true}
					response, err := commit.RequestWith(s.t.Context(), open)
					must.Succeed(s.t, err)
					if err := kerr.ErrorForCode(response.ErrorCode); !errors.Is(err, c.commit) {
						s.t.Errorf("the commit gets %v", err)
					}
				}
				s.do("repair-partition orders 0")
				s.restartAll()
				s.expect("status", 0, "!damaged")
			})
		})
	}
}

func TestDamagedSoftDeletedTopicGetsItsMarkers(t *testing.T) {
	const manifests = `^orders/.*/manifest\.`
	flip := func(s *site) { s.flip(manifests) }
	remove := func(s *site) {
		s.eachFile(manifests, func(dir vfs.Dir, name string) { must.Succeed(s.t, dir.Remove(name)) })
	}
	repair := func(s *site) { s.do("repair-partition orders 0") }
	for name, c := range map[string]struct {
		brokers     int
		damage, fix func(*site)
	}{
		"an altered manifest":         {3, flip, repair},
		"a lost manifest":             {1, remove, repair},
		"a manifest that is put back": {1, flip, flip},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, testcluster.Options{Brokers: c.brokers, Single: c.brokers == 1, Settings: []string{keepForAnHour}}, func(s *site) {
				s.do("topics create orders other -p 1")
				producers := map[string]*kgo.Client{}
				for _, id := range []string{"aborted", "timed-out", "committed"} {
					producers[id] = s.client(kgo.TransactionalID(id), kgo.TransactionTimeout(30*time.Second))
					s.begin(producers[id], "orders", id)
				}
				s.do("topics delete orders")
				time.Sleep(3 * time.Second)
				c.damage(s)
				must.Succeed(s.t, producers["aborted"].EndTransaction(s.t.Context(), kgo.TryAbort))
				must.Succeed(s.t, producers["committed"].EndTransaction(s.t.Context(), kgo.TryCommit))
				s.begin(producers["committed"], "other", "the producer continues")
				time.Sleep(time.Minute)
				s.restartAll()
				s.do(undelete)
				c.fix(s)
				time.Sleep(time.Minute)
				s.do("produce -t orders later")
				s.expectValues("orders", "committed later")
				if left := s.eachFile(`/marker\.`, nil); len(left) > 0 {
					s.t.Errorf("%q are left", left)
				}
			})
		})
	}
}

func TestTimersSpareASoftDeletedTopic(t *testing.T) {
	settings := []string{
		keepForAnHour, "offsets.retention.minutes=2", "offsets.retention.check.interval.ms=5000", "kaas.leftover.retention.ms=30000",
		"transactional.id.expiration.ms=30000", "transaction.remove.expired.transaction.cleanup.interval.ms=5000",
		"producer.id.expiration.ms=30000", "log.retention.check.interval.ms=5000",
	}
	play(t, testcluster.Options{Brokers: 1, Settings: settings}, func(s *site) {
		s.do("topics create other", "produce -t orders one two", "groups reset-offsets queue --share -t orders --to 1")
		groups := []string{"stopped", "classic", "consumer", "namesake"}
		for _, group := range groups {
			s.do("groups reset-offsets " + group + " -t orders --to 1")
		}
		producer := s.client(kgo.TransactionalID("payments"))
		s.begin(producer, "orders", "three")
		s.do("topics delete orders", "topics create orders", "groups reset-offsets namesake -t orders --to 0", "groups reset-offsets unrelated -t other --to 0")
		must.Succeed(s.t, producer.EndTransaction(s.t.Context(), kgo.TryCommit))
		s.member("classic", "classic", "other") // as after a pattern has stopped matching
		s.member("consumer", "consumer", "other")
		time.Sleep(5 * time.Minute)
		s.restartAll()
		s.do(undelete)
		time.Sleep(30 * time.Second)
		s.expectValues("orders", "one two three")
		for _, group := range groups {
			s.expect("groups describe -o json "+group, 0, `"committedOffset": 1`)
		}
		s.expect("groups describe queue", 0, "orders 0 1")
		s.expect("groups list", 0, "!unrelated")
		time.Sleep(3 * time.Minute)
		s.expect("groups list", 0, "!stopped")
	})
}

func TestScrubFindingOutlastsASoftDeletion(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Settings: []string{keepForAnHour}}, func(s *site) {
		s.do("produce -t orders one")
		must.Succeed(s.t, s.Process(1).Stop())
		s.flip(`^orders/.*\.log$`)
		s.restartAll()
		s.do("snapshots create nightly")
		s.expect("snapshots verify --records /data/.kaas-snapshots/nightly", 1, "damaged")
		s.do("snapshots delete nightly", "topics delete orders")
		s.restartAll()
		time.Sleep(2 * time.Minute)
		s.expect("status", 0, "!orders-0")
		s.do(undelete)
		time.Sleep(2 * time.Minute)
		s.expect("status", 1, "orders-0", "damaged")
	})
}

func TestTopicDoesNotExpireDuringItsUndeletion(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Settings: []string{"kaas.topic.soft.delete.ms=10000"}}, func(s *site) {
		s.backUp()
		s.do("topics delete orders", "topics create orders")
		s.joinConsumer("billing") // it never joins again, so the undeletion waits
		s.do(undelete)
		s.expectValues("orders", "one two")
	})
}

func TestMetadataNeverDeniesATopicThatIsReplaced(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		t.Run(strconv.Itoa(brokers), func(t *testing.T) {
			playDeleted(t, brokers, func(s *site) {
				s.do("topics create orders")
				namesake := s.describe("orders")
				s.before(isClaimIn(namesake.ID), func() {
					time.Sleep(time.Second)
					all, err := kadm.NewClient(s.client()).ListTopics(s.t.Context())
					if named := s.describe("orders"); err != nil || !all.Has("orders") || named.Err != nil || len(named.Partitions) != 1 {
						s.t.Errorf("Metadata has %+v, and lists %v: %v", named, all.Names(), err)
					}
				})
				s.do(undelete)
				if s.describe("orders").ID == namesake.ID {
					s.t.Error("Metadata still has the replaced topic")
				}
			})
		})
	}
}

func TestUnregisteredBrokerLeavesNoFile(t *testing.T) {
	for name, restart := range map[string]bool{"at once": false, "after a restart": true} {
		t.Run(name, func(t *testing.T) {
			play(t, testcluster.Options{Brokers: 3}, func(s *site) {
				s.do("topics create orders -p 3", "produce -t orders one")
				node := s.Controller()
				id := strconv.Itoa(node)
				files := `(latency\.|space\.|broker[._-]|controller\.\w+\.)` + id + `\b`
				s.Process(node).Kill()
				time.Sleep(30 * time.Second)
				if left := s.eachFile(files, nil); !slices.ContainsFunc(left, func(name string) bool { return strings.Contains(name, "locks") }) {
					s.t.Fatalf("the killed broker has only %q", left)
				}
				s.do("brokers unregister " + id)
				if restart {
					s.Process(s.Controller()).Kill()
					time.Sleep(5 * time.Minute)
				}
				time.Sleep(12 * time.Second)
				if left := s.eachFile(files, nil); len(left) > 0 {
					s.t.Errorf("%q are left", left)
				}
			})
		})
	}
}
