package endurance

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const (
	brokers = 3
	// memoryLimit is the chart's limit for a broker.
	memoryLimit = 1 << 30
	cacheBytes  = 1 << 20
	// expiry is how long offsets, producers, transactional ids and soft-deleted topics are kept.
	expiry = time.Minute
)

// site is a cluster with two volumes and a remote store, and a second cluster to mirror.
type site struct {
	t      *testing.T
	binary string
	roots  map[string]string // directories, by a name for messages
	// The addresses of the survivor, of its SASL listener, and of the mirrors' source.
	bootstrap, sasl, source string

	ledger          *ledger.Ledger
	jobs, producers atomic.Int64

	// Only the test's own goroutine uses these.
	cluster    harness.Cluster
	live       []int // node ids, the survivor's first
	peakMemory int64
}

func newSite(t *testing.T) *site {
	s := &site{
		t: t, binary: harness.Binary(t), ledger: ledger.New(ledgerTopic, t.Errorf), sasl: harness.FreeAddress(t),
		roots: map[string]string{"data": t.TempDir(), "bulk": t.TempDir(), "remote": t.TempDir()},
	}
	s.addBroker(s.sasl)
	for len(s.live) < brokers {
		s.addBroker(harness.FreeAddress(t))
	}
	s.cluster.Settle(t)
	s.bootstrap = s.survivor().Bootstrap()
	s.source = harness.Start(t, harness.Options{Mode: harness.Dev}).Bootstrap()
	return s
}

func settings() map[string]string {
	expiryMillis := fmt.Sprint(expiry.Milliseconds())
	return map[string]string{
		"authorizer.class.name":     "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users":               "User:ANONYMOUS",
		"auto.create.topics.enable": "false",
		"kaas.fault.history.action": "report", // so that the survivor leads again after a freeze
		"kaas.tail.cache.bytes":     fmt.Sprint(cacheBytes),
		"kaas.remote.cache.bytes":   fmt.Sprint(cacheBytes),

		"offsets.retention.minutes":      fmt.Sprint(expiry.Minutes()),
		"producer.id.expiration.ms":      expiryMillis,
		"transactional.id.expiration.ms": expiryMillis,
		"kaas.topic.soft.delete.ms":      expiryMillis,
		"kaas.leftover.retention.ms":     "30000",

		"group.initial.rebalance.delay.ms":    "0",
		"log.cleaner.backoff.ms":              "5000",
		"log.retention.check.interval.ms":     "5000",
		"offsets.retention.check.interval.ms": "10000",
		"remote.log.manager.task.interval.ms": "2000",

		"transaction.remove.expired.transaction.cleanup.interval.ms": "10000",
	}
}

// addBroker starts a broker with a new node id. Its garbage collector is set as in a container with
// the memory limit.
func (s *site) addBroker(sasl string) {
	s.cluster.Add(s.t, harness.Options{
		Dir: s.roots["data"], Overrides: settings(), Decodes: harness.ForcedSites(), Listeners: []string{"SASL_PLAINTEXT://" + sasl},
		Flags: []string{"--log-dirs", "bulk=" + s.roots["bulk"] + ":reserved", "--remote-storage", "file://" + s.roots["remote"]},
		Env:   []string{"GOGC=50", fmt.Sprint("GOMEMLIMIT=", memoryLimit/10*9)},
	})
	s.live = append(s.live, len(s.cluster.Brokers))
}

// survivor is the broker that is never restarted.
func (s *site) survivor() *harness.Broker { return s.cluster.Brokers[0] }

// injectFault ends one broker, in every second round the active controller, and replaces it.
func (s *site) injectFault(round int, random *rand.Rand) {
	node := s.live[1+random.IntN(brokers-1)]
	if round%2 == 1 {
		node = s.otherController()
	}
	s.checkPeakMemory(node)
	switch victim := s.cluster.Brokers[node-1]; round % 5 {
	case 0, 3:
		s.t.Logf("broker %d is killed, and replaced under a new node id", node)
		victim.Kill(s.t)
		s.live = slices.DeleteFunc(s.live, func(id int) bool { return id == node })
		s.addBroker(harness.FreeAddress(s.t))
		s.runJob("unregister", 0, func(j *job) {
			j.kaasUnless("no broker [0-9]|does not list it", "brokers", "unregister", strconv.Itoa(node))
		})
	case 1, 2:
		s.t.Logf("broker %d is killed", node)
		victim.Kill(s.t)
		victim.Resume(s.t)
	default:
		s.t.Logf("broker %d is restarted", node)
		victim.Stop(s.t)
		victim.Resume(s.t)
	}
}

// drainEach gives all partitions new leaders. They remove what a frozen leader has written after
// its successor's takeover.
func (s *site) drainEach() {
	s.runJob("drain", 0, func(j *job) {
		for _, node := range s.live {
			j.kaas("brokers", "drain", strconv.Itoa(node))
			j.kaas("brokers", "undrain", strconv.Itoa(node))
		}
	})
}

// otherController returns the active controller's node id. If the survivor has that role, it is
// frozen until it has lost it.
func (s *site) otherController() int {
	controller := s.cluster.Controller(s.t)
	if controller == s.survivor() {
		controller.Freeze(s.t)
		defer controller.Thaw(s.t)
		controller = s.cluster.Controller(s.t)
	}
	return slices.Index(s.cluster.Brokers, controller) + 1
}

func (s *site) checkPeakMemory(node int) {
	broker := s.cluster.Brokers[node-1]
	if status, exited := broker.Left(); exited {
		s.t.Fatalf("broker %d has exited with status %d", node, status)
	}
	_, peak := broker.Memory(s.t)
	if s.peakMemory = max(s.peakMemory, peak); peak > memoryLimit {
		s.t.Errorf("broker %d has used %d MiB, above the chart's limit", node, peak>>20)
	}
}
