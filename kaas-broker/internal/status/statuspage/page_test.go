package statuspage

import (
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s:\n got %+v\nwant %+v", what, got, want)
	}
}

// ordersCluster has one partition on each of three brokers, and a group on broker 1.
func ordersCluster() *fakeCluster {
	c := newCluster(3, topic("orders", 0, 1, 2))
	for i, b := range c.brokers {
		b.part.Logs = map[string][]Log{"orders": {{Partition: int32(i), End: 100, Bytes: 1000}}}
		b.part.Volumes = []Volume{{Name: "default", TotalBytes: 100, FreeBytes: 50}}
	}
	offsets := map[string][]Offset{"orders": {{0, 90}, {1, 105}, {2, 70}}}
	c.brokers[1].part.Groups = []Group{{Name: "billing", Type: "classic", State: "Stable", Members: 2, Offsets: offsets}}
	c.brokers[0].part.Moves = []Move{{From: 1, Reason: "a reason"}}
	return c
}

func TestEveryBrokerShowsTheWholeCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ordersCluster()
		// Broker 2 still reports a partition that it has lost, and knows of one that is new.
		c.brokers[2].part.Logs["orders"] = []Log{{Partition: 2, End: 100, Bytes: 1000}, {End: 95, Bytes: 950}, {Partition: 3, End: 1, Bytes: 1}}
		c.start(t)
		for i, b := range c.brokers {
			b.count(Counters{
				Topics:  map[string]Traffic{"orders": {Records: 50, BytesIn: 500, BytesOut: 1000}},
				Volumes: map[string]Syncs{"default": {Count: int64(i + 1), Took: 4 * time.Millisecond}},
				Calls:   map[string]int64{"default": 100},
			})
		}
		time.Sleep(sampleInterval + time.Millisecond)
		for _, b := range c.brokers {
			o := get[overview](t, b, "overview")
			equal(t, "totals", []any{o.Records, o.BytesIn, o.BytesOut, o.SyncMs, o.Bytes, o.Groups, o.Partitions},
				[]any{Series{30}, Series{300}, Series{600}, Series{2}, int64(3000), 1, 3})
			equal(t, "problems and gaps", len(o.Problems)+len(o.Gaps), 0)
			equal(t, "controller", []bool{o.Brokers[0].Controller, o.Brokers[1].Controller}, []bool{true, false})
			equal(t, "volumes", o.Volumes, []volumeRow{{Volume{Name: "default", TotalBytes: 100, FreeBytes: 50}, 50, false, 3, Series{2}, 60}})
			equal(t, "topics", get[tablePage[topicRow]](t, b, "topics").Rows,
				[]topicRow{{Name: "orders", Partitions: 3, Bytes: 3000, Records: 30, BytesIn: Series{300}, BytesOut: 600}})
			equal(t, "groups", get[tablePage[groupRow]](t, b, "groups").Rows,
				[]groupRow{{Name: "billing", Type: "classic", State: "Stable", Members: 2, Coordinator: 1, Partitions: 3, Lag: 40}})
			equal(t, "worst lag", get[tablePage[offsetRow]](t, b, "offsets?group=billing&sort=-lag&limit=1").Rows,
				[]offsetRow{{Topic: "orders", Partition: 2, Committed: 70, Reported: true, End: 100, Lag: 30}})
			equal(t, "moves", get[tablePage[Move]](t, b, "moves").Total, 1)
		}
	})
}

func TestMissingPartIsExplained(t *testing.T) {
	answer := func(h http.HandlerFunc) func(*fakeCluster) {
		return func(c *fakeCluster) { c.brokers[2].peer = h }
	}
	off := peerPort(&Page{Off: true})
	starting := peerPort(new(Page))
	for want, breakIt := range map[string]func(*fakeCluster){
		"status page turned off":    answer(off.ServeHTTP),
		"is starting":               answer(starting.ServeHTTP),
		"did not answer in time":    answer(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }),
		"sent a malformed response": answer(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "{") }),
		"cannot be reached":         func(c *fakeCluster) { c.Brokers[2].Peer = "nowhere" },
		"broker 1 answered there":   func(c *fakeCluster) { c.Brokers[2].Peer = "1" },
	} {
		synctest.Test(t, func(t *testing.T) {
			c := ordersCluster()
			breakIt(c)
			c.start(t)
			o := get[overview](t, c.brokers[0], "overview")
			if len(o.Gaps) != 1 || !strings.HasPrefix(o.Gaps[0], "Broker 2 ") || !strings.Contains(o.Gaps[0], want) || o.Brokers[2].Reported {
				t.Errorf("want %q, got %q", want, o.Gaps)
			}
			equal(t, "partial totals", o.Partial, partialTotals{Groups: true, Bytes: true, Traffic: true})
			group := get[tablePage[groupRow]](t, c.brokers[0], "groups").Rows[0]
			orders := get[tablePage[topicRow]](t, c.brokers[0], "topics").Rows[0]
			if !group.Partial || group.Lag != 10 || !orders.Partial || orders.Bytes != 2000 {
				t.Errorf("%s: figures must be marked as partial: %+v, %+v", want, group, orders)
			}
		})
	}
}

func TestWhatIsNotLoadedYetIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ordersCluster()
		for i, b := range c.brokers {
			b.part.Slots = &adminapi.Coverage{Served: []int{i, 3}, Total: 6}
		}
		c.brokers[2].part.Logs = nil
		c.start(t)
		o := get[overview](t, c.brokers[0], "overview")
		equal(t, "partial totals", o.Partial, partialTotals{Groups: true, Bytes: true})
		equal(t, "gaps", o.Gaps, []string{
			"Groups may be missing. Coordinator partitions that are not loaded: 2.",
			"Sizes and lag may be too low. Partitions that no broker serves: 1.",
		})
	})
}

func TestProblemsOfAllBrokersAreMerged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ordersCluster()
		for id, b := range c.brokers[:2] {
			b.part.ProblemList = []declare.Problem{
				{Kind: declare.VolumeFull, Volume: "default", Message: fmt.Sprint("full at /mnt/", id)},
				{Kind: "FromALaterRelease", Broker: int32(id), Message: "odd"},
			}
		}
		c.start(t)
		var got []string
		for _, p := range get[overview](t, c.brokers[1], "overview").Problems {
			got = append(got, fmt.Sprint(p.Severity, " ", p.Alert, " ", p.Text))
		}
		equal(t, "problems", got, []string{"critical KaasVolumeFull Full at /mnt/0", "error KaasProblem Brokers 0, 1: odd"})
	})
}

func TestFencingHasTheControllersReason(t *testing.T) {
	listed := []declare.Problem{problems.Fenced(2, ""), problems.Fenced(3, ""), {Kind: declare.SettingsDiffer, Message: "log.retention.ms differs"}}
	c := &cluster{parts: map[int32]*Part{
		0: {ProblemList: listed},
		1: {Node: 1, Controller: true, ProblemList: []declare.Problem{problems.Fenced(2, "it has stopped"), listed[1]}},
	}}
	var got []string
	for _, p := range c.problems() {
		got = append(got, fmt.Sprint(p.Severity, " ", p.Text))
	}
	equal(t, "problems", got, []string{
		"error Broker 2 is fenced: it has stopped",
		"error Broker 3 is fenced: it has stopped, or its heartbeats do not reach the controller",
		"warning log.retention.ms differs",
	})
	equal(t, "the part, which is shared", listed[0], problems.Fenced(2, ""))
}

func TestProblemsAreBounded(t *testing.T) {
	damaged := &Part{}
	for i := range int32(1000) {
		damaged.ProblemList = append(damaged.ProblemList, declare.Problem{Kind: declare.PartitionDamaged, Partition: i, Message: "damaged"})
	}
	later := &Part{Node: 1}
	for i := range 2 * maxProblems {
		later.ProblemList = append(later.ProblemList, declare.Problem{Kind: declare.ProblemKind(fmt.Sprint("Unknown", i)), Message: "other"})
	}
	rows := (&cluster{parts: map[int32]*Part{0: damaged, 1: later}}).problems()
	equal(t, "rows", len(rows), maxProblems)
	equal(t, "last of its kind", rows[problemsPerKind-1].Text, "Damaged (and 995 more)")
}

func TestViewersShareOneSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ordersCluster()
		c.start(t)
		time.Sleep(time.Minute)
		equal(t, "parts built without a viewer", c.brokers[0].parts.Load(), 0)
		for round := range int32(2) {
			var viewers sync.WaitGroup
			for i := range 90 {
				viewers.Go(func() { request(c.brokers[i%3], "/status/topics") })
			}
			viewers.Wait()
			for _, b := range c.brokers {
				equal(t, "parts built and sent", []int32{b.parts.Load(), b.asked.Load()}, []int32{round + 1, 2 * (round + 1)})
			}
			time.Sleep(cacheTTL)
		}
	})
}

func TestTenThousandPartitionsArePaged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(1, topic("wide", make([]int32, 10_000)...))
		b := c.brokers[0]
		b.part.Logs = map[string][]Log{}
		for i := range 10_000 {
			name := fmt.Sprintf("Topic-%04d", i)
			c.Topics, b.part.Logs[name] = append(c.Topics, topic(name, 0)), []Log{{Bytes: int64(i)}}
		}
		c.start(t)
		for query, want := range map[string]string{
			"limit=2":                             "10001 0 [Topic-0000 Topic-0001]",
			"limit=2&sort=-bytes&offset=2":        "10001 2 [Topic-9997 Topic-9996]",
			"limit=2&sort=-partitions":            "10001 0 [wide Topic-0000]",
			"limit=3&filter=+tOPIC-777&offset=99": "10 9 [Topic-7779]",
			"filter=nothing&offset=20":            "0 0 []",
		} {
			page := get[tablePage[topicRow]](t, b, "topics?"+query)
			var names []string
			for _, row := range page.Rows {
				names = append(names, row.Name)
			}
			equal(t, query, fmt.Sprint(page.Matched, page.Offset, names), want)
		}
		equal(t, "last partition", get[tablePage[partitionRow]](t, b, "partitions?topic=wide&sort=-partition").Rows[0].Partition, 9999)
		for _, query := range []string{"overview", "topics?limit=100", "partitions?topic=wide&limit=100", "partitions?topic=gone", "offsets?group=gone", "members?group=gone", "settings?topic=wide&limit=100", "settings?topic=gone", "readers?topic=gone"} {
			if w := request(b, "/status/"+query); w.Code != http.StatusOK || w.Body.Len() > 20<<10 {
				t.Errorf("%s: status %d, %d bytes", query, w.Code, w.Body.Len())
			}
		}
		for _, query := range []string{"limit=101", "limit=0", "limit=x", "offset=-1", "offset=99999999999999999999", "sort=color", "sort=-"} {
			equal(t, query, request(b, "/status/topics?"+query).Code, http.StatusBadRequest)
		}
	})
}

func TestRoutes(t *testing.T) {
	for target, want := range map[string]string{
		"/":                  "200 text/html",
		"/status/main.js":    "200 text/javascript",
		"/status/style.css":  "200 text/css",
		"/status/overview":   "503 text/plain",
		"/status/":           "404 text/plain",
		"/status/types.d.ts": "404 text/plain",
		"/status/a/main.js":  "404 text/plain",
	} {
		w := request(new(Page), target)
		if got := fmt.Sprint(w.Code, " ", w.Header().Get("Content-Type")); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", target, got, want)
		}
		if policy := w.Header().Get("Content-Security-Policy"); !strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") {
			t.Errorf("%s: policy %q", target, policy)
		}
	}
}
