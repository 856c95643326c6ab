package broker_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/commitguard"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// payment is an open transaction with a record in each partition of orders.
type payment struct {
	*fixture
	producer    *kgo.Client
	coordinator *node
	// leader leads partition, and is neither the coordinator nor the active controller.
	leader    *node
	partition int32
}

const paymentValue = "pay 100"

func playPayment(t *testing.T, play func(p payment)) {
	t.Helper()
	testtier.Change(t)
	prepare := func(f *fixture) { f.overrides = []string{"kaas.journal.enable=false", "kaas.tail.cache.bytes=0"} }
	playCluster(t, 3, prepare, func(f *fixture) {
		p := payment{fixture: f, producer: f.transactional("payments"), coordinator: f.coordinatorOf("payments")}
		defer p.producer.Close()
		_, others := f.roles()
		p.leader = without(others, p.coordinator)[0]
		p.partition = p.leader.parts.Partitions.Leading()[0].Index
		f.begin(p.producer, paymentValue)
		play(p)
	})
}

// commit sends one EndTxn request and does not repeat it, like KafkaJS.
func (p payment) commit() error {
	p.t.Helper()
	id, epoch, err := p.producer.ProducerID(p.t.Context())
	must.Succeed(p.t, err)
	client := p.client(p.coordinator, kgo.RequestTimeoutOverhead(10*time.Minute), kgo.RequestRetries(0))
	defer client.Close()
	request := &kmsg.EndTxnRequest{TransactionalID: "payments", ProducerID: id, ProducerEpoch: epoch, Commit: true}
	response, err := request.RequestWith(p.t.Context(), client.SeedBrokers()[0])
	must.Succeed(p.t, err)
	return kerr.ErrorForCode(response.ErrorCode)
}

// damage changes the record on the volume.
func (p payment) damage() {
	p.eachPath(fmt.Sprintf(`^orders/[^/]+/%d/.*\.log$`, p.partition), func(dir vfs.Dir, e vfs.Entry) {
		data, err := vfs.ReadFile(dir, e.Name, 1<<20)
		must.Succeed(p.t, err)
		if at := bytes.Index(data, []byte(paymentValue)); at >= 0 {
			file, err := dir.OpenWrite(e.Name)
			must.Succeed(p.t, err)
			_, err = file.WriteAt([]byte("pay 110"), int64(at))
			must.Succeed(p.t, errors.Join(err, file.Sync(), file.Close()))
		}
	})
}

// findDamage lets the leader find the damage, with the dry run of a repair.
func (p payment) findDamage() {
	p.t.Helper()
	k := assignment.Key{Topic: p.ordersKey().Topic, Partition: p.partition}
	_, err := p.leader.parts.Partitions.Repair(p.t.Context(), k, true)
	must.Succeed(p.t, err)
}

// leaderChanges begin to take the partition from its leader, and do not wait for the result.
func leaderChanges() map[string]func(p payment) {
	return map[string]func(p payment){
		"a crash":    func(p payment) { p.leader.process.Kill() },
		"a shutdown": func(p payment) { p.leader.process.Terminate() },
		"a freeze": func(p payment) {
			thaw := p.freeze(p.leader)
			p.blocked.Go(func() {
				time.Sleep(time.Minute)
				thaw()
			})
		},
		"a slow takeover": func(p payment) {
			inOrders := func(op vfs.Op) bool { return strings.Contains(op.Path, "orders") }
			p.block(8*time.Second, inOrders, without(p.nodes, p.leader)...)
			p.leader.process.Kill()
			time.Sleep(3 * time.Second)
		},
	}
}

func TestDamagedTransactionNeverCommitsInALeaderChange(t *testing.T) {
	for name, change := range leaderChanges() {
		t.Run(name, func(t *testing.T) {
			playPayment(t, func(p payment) {
				p.damage()
				p.findDamage()
				change(p)
				if err := p.commit(); !errors.Is(err, kerr.ConcurrentTransactions) {
					p.t.Errorf("the commit gets %v", err)
				}
			})
		})
	}
}

// The last leader may have found damage without storing that, so the next one reads the records.
func TestNewLeaderFindsTheDamageOfAnOpenTransaction(t *testing.T) {
	playPayment(t, func(p payment) {
		must.Succeed(p.t, p.leader.process.Stop())
		p.damage()
		if err := p.commit(); !errors.Is(err, kerr.ConcurrentTransactions) {
			p.t.Errorf("the commit gets %v", err)
		}
		found := 0
		for _, n := range without(p.nodes, p.leader) {
			found += len(n.parts.Partitions.Health().Damaged)
		}
		if found != 1 {
			p.t.Errorf("%d partitions report damage", found)
		}
	})
}

func TestIntactTransactionCommitsInALeaderChangeWithoutARetry(t *testing.T) {
	for name, change := range leaderChanges() {
		t.Run(name, func(t *testing.T) {
			playPayment(t, func(p payment) {
				change(p)
				must.Succeed(p.t, p.commit())
			})
		})
	}
}

func TestLongOutageAbortsAWaitingCommit(t *testing.T) {
	playPayment(t, func(p payment) {
		p.disturb(func(op vfs.Op) error {
			if strings.Contains(op.Path, "orders") {
				return errUnreachable
			}
			return nil
		}, p.nodes...)
		p.leader.process.Kill()
		if err := p.commit(); err == nil {
			p.t.Error("the transaction has committed without a leader of its partition")
		}
	})
}

func TestDeletedTopicDoesNotDelayACommit(t *testing.T) {
	playPayment(t, func(p payment) {
		request := kmsg.NewPtrDeleteTopicsRequest()
		request.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: new("orders")}}
		response, err := request.RequestWith(p.t.Context(), p.producer)
		must.Succeed(p.t, err)
		must.Succeed(p.t, kerr.ErrorForCode(response.Topics[0].ErrorCode))
		must.Succeed(p.t, p.commit())
	})
}

// checkCommit runs a guard of the coordinator's broker for some seconds.
func (p payment) checkCommit(g commitguard.Guard) error {
	p.t.Helper()
	id, epoch, err := p.producer.ProducerID(p.t.Context())
	must.Succeed(p.t, err)
	g.Local = dataplane.Plane{Partitions: p.coordinator.parts.Partitions, Groups: p.coordinator.parts.Groups}
	g.Slots = p.coordinator.parts.Stores.Slots.Count()
	ctx, cancel := context.WithTimeout(p.t.Context(), 5*time.Second)
	defer cancel()
	return g.CheckCommit(ctx, "payments", coordinator.Producer{ID: id, Epoch: epoch})
}

func TestUnknownTopicCountsAsDeletedOnlyIfTheControllerConfirms(t *testing.T) {
	playPayment(t, func(p payment) {
		g := commitguard.Guard{Catalog: catalog.New(), Refresh: func(context.Context) error { return errUnreachable }}
		if err := p.checkCommit(g); !errors.Is(err, context.DeadlineExceeded) {
			p.t.Errorf("without a controller: %v", err)
		}
		g.Refresh = func(context.Context) error { return nil }
		must.Succeed(p.t, p.checkCommit(g))
	})
}

// lastRelease stands for peers of v0.0.10, which give the same answer for every partition.
type lastRelease struct {
	assignment *assignment.Assignment
	damaged    bool
}

func (r lastRelease) Assignment() *assignment.Assignment { return r.assignment }
func (r lastRelease) PeerClient() *http.Client           { return &http.Client{Transport: r} }

func (r lastRelease) RoundTrip(request *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	if strings.HasSuffix(request.URL.Path, "/check") {
		recorder.Header().Set("Content-Type", "application/json")
		recorder.Body.WriteString(strconv.FormatBool(r.damaged))
		recorder.WriteHeader(http.StatusOK)
	} else {
		recorder.WriteHeader(http.StatusNotFound)
	}
	return recorder.Result(), nil
}

func TestBrokerOfTheLastReleaseCountsOnlyAsALeader(t *testing.T) {
	playPayment(t, func(p payment) {
		settled := p.coordinator.parts.Cluster.Assignment()
		leaderChanges()["a slow takeover"](p)
		moving := p.coordinator.parts.Cluster.Assignment()
		for name, c := range map[string]struct {
			peers lastRelease
			want  error
		}{
			"a leader":        {lastRelease{settled, false}, nil},
			"a damaged one":   {lastRelease{settled, true}, coordinator.ErrConcurrentTransactions},
			"during takeover": {lastRelease{moving, false}, context.DeadlineExceeded},
		} {
			g := commitguard.Guard{Node: maxNode, Peers: c.peers, Catalog: p.coordinator.parts.Catalog}
			if err := p.checkCommit(g); !errors.Is(err, c.want) {
				p.t.Errorf("%s: %v, want %v", name, err, c.want)
			}
		}
	})
}
