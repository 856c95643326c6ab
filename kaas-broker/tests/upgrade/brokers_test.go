package upgrade

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The directories at the top of an archive.
const (
	dataVolume = "data"
	bulkVolume = "bulk"
	remoteDir  = "remote" // the store of tiered storage
	sourceDir  = "source" // has the data volume of the mirror's source
)

// peerAddresses are fixed, because a fixture stores them and a starting broker dials them. The
// harness gives these ports to no other test.
var peerAddresses = []string{"127.0.0.1:27091", "127.0.0.1:27092", "127.0.0.1:27093"}

// sourceAddress is fixed and reserved with peerAddresses, because a mirror stores it.
const sourceAddress = "127.0.0.1:27094"

var sourceFlags = overrides("kaas.storage.reserve.bytes=65536")

// node is the part of a broker's command line that the release and this build share.
type node struct {
	address          string // of the PLAINTEXT listener; "": a free one
	listeners, flags []string
}

func (f *fixture) nodes(t *testing.T, dir string) []node {
	t.Helper()
	common := overrides("kaas.storage.reserve.bytes=65536", "log.cleaner.backoff.ms=100", "group.initial.rebalance.delay.ms=0")
	if !f.isCluster() {
		return []node{{flags: common}}
	}
	if f.Release.HasLevel3() {
		common = append(common, overrides("kaas.commit.interval.ms=1")...) // journals commits that do not overlap, too
	}
	if f.Release.HasLevel4() {
		store := url.URL{Scheme: "file", Path: filepath.Join(dir, remoteDir)}
		common = append(common, overrides("kaas.remote.storage.url="+store.String(), "remote.log.manager.task.interval.ms=200")...)
	}
	reservePeerAddresses(t)
	var nodes []node
	for i, peer := range peerAddresses {
		nodes = append(nodes, node{
			listeners: []string{"SASL_PLAINTEXT://" + harness.FreeAddress(t)},
			flags: slices.Concat(common,
				[]string{"--node-id", strconv.Itoa(i + 1), "--peer-listener", peer, "--log-dirs", "bulk=" + filepath.Join(dir, bulkVolume)},
				overrides("authorizer.class.name="+config.StandardAuthorizer, "super.users=User:ANONYMOUS",
					"sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512")),
		})
	}
	return nodes
}

// reservePeerAddresses waits until no other run of this package uses them. A UDP port is the lock.
func reservePeerAddresses(t *testing.T) {
	t.Helper()
	harness.Eventually(t, timeout, func() error {
		lock, err := net.ListenPacket("udp", peerAddresses[0])
		if err == nil {
			t.Cleanup(func() { _ = lock.Close() })
		}
		return err
	})
}

func overrides(settings ...string) (flags []string) {
	for _, setting := range settings {
		flags = append(flags, "--override", setting)
	}
	return flags
}

// shortExpiry makes a test fail today, instead of in years, if the real date reaches an expiry rule.
var shortExpiry = overrides(
	"log.retention.ms=1000", "log.retention.check.interval.ms=50", "log.cleaner.delete.retention.ms=1000",
	"producer.id.expiration.ms=1000", "offsets.retention.minutes=1", "offsets.retention.check.interval.ms=50",
	"transactional.id.expiration.ms=1000", "transaction.remove.expired.transaction.cleanup.interval.ms=50",
	"transaction.abort.timed.out.transaction.cleanup.interval.ms=50",
)

// running is the brokers of this build on a fixture's directory.
type running struct {
	brokers []*broker.Broker
	log     logBuffer
	stop    func() // shuts all down gracefully; may be called again
}

// start runs the brokers in this process, because the program has no flag for its clock. That clock
// stands still at the start of the recording, so no record, offset, producer or transaction ages.
func (f *fixture) start(t *testing.T, dir string, nodes []node) *running {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	r := &running{stop: func() { cancel(); work.Wait() }}
	t.Cleanup(func() {
		r.stop()
		if t.Failed() {
			t.Logf("the brokers' log:\n%s", r.log.String())
		}
	})
	for _, n := range nodes {
		listeners := strings.Join(append([]string{"PLAINTEXT://" + cmp.Or(n.address, harness.FreeAddress(t))}, n.listeners...), ",")
		settings, err := config.Load(config.Input{Args: slices.Concat(n.flags, shortExpiry,
			[]string{"--data-dir", filepath.Join(dir, dataVolume), "--listeners", listeners, "--health-addr", "off"})})
		must.Succeed(t, err)
		opening, opened := context.WithTimeout(ctx, timeout)
		b, err := broker.Open(opening, broker.Options{
			Config: settings, Logger: zerolog.New(&r.log).Level(zerolog.InfoLevel), Clock: func() time.Time { return f.Started },
		})
		opened()
		must.Succeed(t, err)
		r.brokers = append(r.brokers, b)
		work.Go(func() {
			if err := b.Run(ctx); err != nil {
				t.Errorf("broker %d: %v", settings.BrokerID, err)
			}
		})
	}
	for _, b := range r.brokers {
		harness.Eventually(t, timeout, func() error {
			// A ready broker may still open the partitions that it got after it had joined.
			if report := b.Report(); report.PartitionsRecovering > 0 || report.SlotsLed < report.SlotsAssigned {
				return errors.New("the broker still opens partitions")
			}
			return b.Ready()
		})
	}
	return r
}

func (r *running) address(listener string) string { return r.brokers[0].Addr(listener).String() }

// logBuffer collects the log of several brokers.
type logBuffer struct {
	mutex sync.Mutex
	text  strings.Builder
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.Write(p)
}

func (l *logBuffer) String() string {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.String()
}
