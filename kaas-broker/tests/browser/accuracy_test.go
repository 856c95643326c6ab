//go:build unix

package browser

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/statuspage"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func TestLagWithoutACommitIsTheSameEverywhere(t *testing.T) {
	t.Parallel()
	b := openTab(t)
	broker := harness.Start(t, harness.Options{Overrides: map[string]string{"group.initial.rebalance.delay.ms": "0"}})
	kaas := func(line string) string {
		return harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Run(t)
	}
	kaas("topics create orders -p 2")
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ConsumerGroup("failing"), kgo.ConsumeTopics("orders", "missing"), kgo.DisableAutoCommit())
	must.Succeed(t, err)
	defer client.Close()
	records := []*kgo.Record{{Topic: "orders"}}
	for range 500 {
		records = append(records, &kgo.Record{Topic: "orders", Partition: 1})
	}
	must.Succeed(t, client.ProduceSync(ctx, records...).FirstErr())
	var read, deleted kadm.Offsets
	read.AddOffset("orders", 0, 1, -1)
	must.Succeed(t, kadm.NewClient(client).CommitAllOffsets(ctx, "stopped", read))
	deleted.AddOffset("orders", 1, 100, -1)
	_, err = kadm.NewClient(client).DeleteRecords(ctx, deleted)
	must.Succeed(t, err)

	b.open(broker.HealthURL(t))
	b.see("#groups tbody", `^failing classic Stable 1 401 stopped classic Empty 0 400$`)
	b.see("#health", `^Healthy$`)
	for i, listed := range table(t, kaas("groups"), "GROUP") {
		expectRow(b, "#groups", i, listed, "Group", "Lag")
	}
	_, metrics := get(t, broker.HealthURL(t)+"metrics")
	for group, lag := range map[string]int{"failing": 401, "stopped": 400} {
		b.open(broker.HealthURL(t) + "#group=" + group)
		b.see("#details-summary", fmt.Sprintf(` · total lag %d · `, lag))
		b.see("#details-table tbody", `^orders-1 .*– 500 400 orders-0 `)
		if described := kaas("groups describe " + group); !strings.Contains(strings.Join(strings.Fields(described), " "), "Lag: "+strconv.Itoa(lag)) {
			t.Errorf("want a lag of %d in\n%s", lag, described)
		}
		if series := fmt.Sprintf(`kaas_group_uncommitted{group=%q,partition="1",topic="orders"} 1`, group); !strings.Contains(metrics, series) {
			t.Errorf("the metrics lack %s", series)
		}
	}
}

// paymentGroups differ only at the ends of their names.
var paymentGroups = []string{
	"payments-service-settlement-reconciliation-eu-west-1",
	"payments-service-settlement-reconciliation-eu-west-2",
	"payments-service-" + strings.Repeat("settlement-", 20) + "3",
}

// stagedCluster is a source and its health port, whose state a test sets.
type stagedCluster struct {
	largeCluster
	page statuspage.Page

	loading, silentPeer, frozen atomic.Bool
	worst                       atomic.Int32 // the group with the most lag
	groups                      atomic.Int32
}

func (c *stagedCluster) Metadata() statuspage.Metadata {
	m := statuspage.Metadata{
		Brokers: []assignment.Broker{{State: assignment.Alive}},
		Topics:  []statuspage.Topic{{Name: "payments", Partitions: make([]statuspage.Partition, 1)}},
	}
	if c.silentPeer.Load() {
		m.Brokers = append(m.Brokers, assignment.Broker{ID: 1, State: assignment.Alive, Peer: "%"}) // no request can be made
		m.Topics[0].Partitions = append(m.Topics[0].Partitions, statuspage.Partition{Leader: 1})
	}
	return m
}

func (c *stagedCluster) Part() *statuspage.Part {
	part := &statuspage.Part{
		Controller: true, Logs: map[string][]statuspage.Log{"payments": {{End: 1000, Bytes: 500}}},
		Slots: &adminapi.Coverage{Served: []int{0}, Total: 1},
	}
	if c.loading.Load() {
		part.Slots.Total = 50
	}
	for i, name := range paymentGroups[:c.groups.Load()] {
		offset := statuspage.Offset{Offset: 990}
		if int32(i) == c.worst.Load() {
			offset.Offset = 0
		}
		part.Groups = append(part.Groups, statuspage.Group{
			Name: name, Type: "classic", State: "Empty", Offsets: map[string][]statuspage.Offset{"payments": {offset}},
		})
	}
	return part
}

func (c *stagedCluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if c.frozen.Load() {
		<-r.Context().Done()
		return
	}
	c.page.ServeHTTP(w, r)
}

func openStagedCluster(t *testing.T) (*tab, *stagedCluster, *httptest.Server) {
	t.Helper()
	b, c := openTab(t), &stagedCluster{}
	c.groups.Store(int32(len(paymentGroups)))
	go c.page.Run(t.Context(), c, func() *http.Client { return nil })
	server := httptest.NewServer(c)
	t.Cleanup(func() { kill(server) })
	b.open(server.URL)
	b.see("#health", `^Healthy$`)
	return b, c, server
}

func kill(server *httptest.Server) {
	server.Config.Close()
	server.Close()
}

func TestOldFiguresSayTheirAge(t *testing.T) {
	t.Parallel()
	b, c, server := openStagedCluster(t)
	const age = ` These figures are [1-9]\d* s old\.$`
	b.click("#pause")
	b.see("#health", `^Paused$`)
	b.see("#age", `^Paused`+age)
	b.await("document.title", `^Paused`)
	b.click("#pause")
	b.see("#health", `^Healthy$`)
	b.await(element("#age")+".offsetHeight", `^0$`)

	// The page doubts its figures before its request has timed out.
	b.click("#groups .link")
	b.see("#details-summary", `total lag 1,000`)
	b.await(`void (AbortSignal.timeout = () => undefined)`, "undefined")
	c.frozen.Store(true)
	b.see("#health", `^Out of date$`)
	b.see("#details-age", `^Out of date`+age)

	kill(server)
	b.see("#details-age", `^Broker not answering`+age)
	b.await("getComputedStyle("+element("#details-tables")+").opacity", `^0\.`)
}

func TestPartialTotalsAreLowerBounds(t *testing.T) {
	t.Parallel()
	b, c, _ := openStagedCluster(t)
	b.see("#summary", `^1 topic · 1 partition · 3 groups · 500 B$`)
	c.loading.Store(true)
	b.see("#health", `^Incomplete$`)
	b.see("#problems", `^Incomplete Groups may be missing\. .*: 49\.$`)
	b.see("#summary", `· ≥ 3 groups · 500 B$`)

	c.loading.Store(false)
	c.silentPeer.Store(true)
	b.see("#summary", `^1 topic · 2 partitions · ≥ 3 groups · ≥ 500 B$`)
	b.see("#brokers tbody", ` 1 silent `)
	b.see("#charts", `^Records in ≥ 0/s Bytes in ≥ 0 B/s Bytes out ≥ 0 B/s `)
	b.click("#groups .link")
	b.see("#details-summary", `total lag ≥ 1,000`)
}

func TestSimilarNamesAreShownWhole(t *testing.T) {
	t.Parallel()
	b, _, _ := openStagedCluster(t)
	for _, width := range []int{360, 1280, 1366, 1440, 1920} {
		b.resize(width, 900)
		b.await("innerWidth", fmt.Sprintf("^%d$", width))
		b.await(`[...document.querySelectorAll("#groups .link")].map((a) =>
			a.scrollWidth <= a.clientWidth && a.offsetWidth <= a.parentElement.clientWidth)`, `^true,true,true$`)
	}
}

func TestKeyboardFocusFollowsItsRow(t *testing.T) {
	t.Parallel()
	b, c, _ := openStagedCluster(t)
	b.await(element("#groups tr:nth-child(3) .link")+".focus()", "undefined")
	c.worst.Store(2)
	b.see("#groups tbody", "^"+paymentGroups[2])
	b.await("document.activeElement.innerText", "^"+paymentGroups[2]+"$")

	// It also returns from a view, behind which the rows have moved.
	b.press("Enter", 13)
	b.see("#details-name", paymentGroups[2])
	c.worst.Store(1)
	b.see("#groups tbody", "^"+paymentGroups[1])
	b.press("Escape", 27)
	b.await("document.activeElement.innerText", "^"+paymentGroups[2]+"$")

	c.groups.Store(2)
	b.await(`document.activeElement.ariaLabel`, `^Groups$`)
}
