package live

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// quietPanels may show zero: they count faults, or backlogs that can end between two scrapes.
var quietPanels = []string{
	"Brokers gone", "Partitions without leader", "Partitions not served", "Coordinator partitions not served",
	"File systems stalled", "Journal failures and replays", "Records to copy", "Copy lag",
}

// TestDashboard uses each feature that the dashboard shows, until Prometheus has data for every panel.
func TestDashboard(t *testing.T) {
	testtier.Nightly(t)
	prometheus := needAddon(t, "prometheus")
	n, source := newNamespace(t, "dashboard"), newNamespace(t, "dashboard-source")
	source.install("operator.enabled=false")
	n.apply(resource("KafkaMirror", "old", "", "{sourceSecret: old}") +
		"---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: cold}, spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}")
	n.kubectl("create", "secret", "generic", "old", "--from-literal=client.properties=bootstrap.servers="+source.bootstrap())
	source.create("copied", 1)
	source.create("promoted", 1)
	m := n.installMonitored(sharedStorage(), "broker.replicaCount=2", "broker.minReadySeconds=0", "observability.podMonitor.enabled=true",
		"remoteStorage.url=file:///cold", "remoteStorage.existingClaim=cold", "mirrors.secrets={old}", "mirrors.allowedNetworks={"+rigNetwork+"}")
	n.startPrometheus(prometheus, "global: {scrape_interval: 2s}\nscrape_configs:\n"+m.jobs)
	began := time.Now()

	n.awaitReason("kafkamirror/old", "Mirroring")
	n.ready("promoted")
	n.kubectl("patch", "kafkamirror/old", "--type=merge", "-p", "spec: {promote: {topics: [promoted]}}")
	// The later writes to the source would hold up the promotion.
	n.kubectl("wait", "kafkamirror/old", "--for=condition=Promoted", "--timeout", waitTimeout.String())
	n.apply(orders + resource("KafkaTopic", "cold", "", "{partitions: 1, config: {remote.storage.enable: true, local.retention.ms: 1}}"))
	n.ready("orders")
	n.ready("cold")
	records := n.startLoad(t, "orders")
	n.create("misc", 16)
	n.openTransaction("misc")
	greedy := n.throttledClient()
	spread := n.client(kgo.DefaultProduceTopic("misc"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))

	missing := n.dashboardQueries()
	problems := map[panelQuery]error{}
	defer func() {
		for _, q := range missing {
			t.Errorf("%s: %v\n%s", q.panel, problems[q], q.Expr)
		}
	}()
	for round := 0; len(missing) > 0 && time.Since(began) < 2*waitTimeout; round++ {
		source.write("copied", "new")
		source.write("promoted", "left behind")
		n.write("cold", "old")
		n.read("cold")
		n.exists("unknown")
		n.create(fmt.Sprint("taken-over-", round), 1)
		greedy.Produce(t.Context(), &kgo.Record{Topic: "misc", Value: make([]byte, 16<<10)}, nil)
		for range 64 {
			spread.Produce(t.Context(), kgo.StringRecord("small"), nil)
		}
		time.Sleep(5 * time.Second)
		missing = slices.DeleteFunc(missing, func(q panelQuery) bool {
			problems[q] = q.check(began)
			return problems[q] == nil
		})
	}
	records.end()
}

func (n *namespace) openTransaction(topic string) {
	n.t.Helper()
	client := n.client(kgo.TransactionalID("open"), kgo.TransactionTimeout(10*time.Minute))
	if err := errors.Join(client.BeginTransaction(), client.ProduceSync(n.t.Context(), &kgo.Record{Topic: topic}).FirstErr()); err != nil {
		n.t.Fatal(err)
	}
}

// throttledClient may write 1 KiB each second.
func (n *namespace) throttledClient() *kgo.Client {
	n.t.Helper()
	id, request := "greedy", kmsg.NewPtrAlterClientQuotasRequest()
	request.Entries = []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: &id}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1 << 10}},
	}}
	client := n.client(kgo.ClientID(id), kgo.ProducerBatchCompression(kgo.NoCompression()))
	n.eventually("the quota is set", func() bool {
		ctx, cancel := context.WithTimeout(n.t.Context(), 15*time.Second)
		defer cancel()
		response, err := request.RequestWith(ctx, client)
		return err == nil && response.Entries[0].ErrorCode == 0
	})
	return client
}

// panelQuery is a target of a panel, with values in place of Grafana's variables.
type panelQuery struct {
	Expr, LegendFormat string
	panel              string
}

// dashboardQueries reads the release's ConfigMap.
func (n *namespace) dashboardQueries() (queries []panelQuery) {
	n.t.Helper()
	type panel struct {
		Title   string
		Targets []panelQuery
		Panels  []panel // of the dashboard, or of a collapsed row
	}
	var dashboard panel
	text := strings.NewReplacer("$__rate_interval", "1m", "$__range", "3h").Replace(n.get("configmap/kaas-dashboard", "{.data.*}"))
	if err := json.Unmarshal([]byte(text), &dashboard); err != nil {
		n.t.Fatal(err)
	}
	for panels := dashboard.Panels; len(panels) > 0; panels = append(panels[1:], panels[0].Panels...) {
		for _, q := range panels[0].Targets {
			q.panel = panels[0].Title
			queries = append(queries, q)
		}
	}
	if len(queries) == 0 {
		n.t.Fatal("the dashboard has no queries")
	}
	return queries
}

var legendLabel = regexp.MustCompile(`{{(\w+)}}`)

// check says why a panel has nothing to draw, or cannot tell its series apart.
func (q panelQuery) check(since time.Time) error {
	var data struct {
		Result []struct {
			Metric map[string]string
			Values [][2]any
		}
	}
	if err := askPrometheus(fmt.Sprintf("query_range?step=2&start=%d&end=%d&query=%s", since.Unix(), time.Now().Unix(), url.QueryEscape(q.Expr)), &data); err != nil {
		return err
	}
	var legends []string
	drawn := false
	for _, series := range data.Result {
		legend := legendLabel.ReplaceAllStringFunc(q.LegendFormat, func(label string) string { return series.Metric[strings.Trim(label, "{}")] })
		if slices.Contains(legends, legend) || q.LegendFormat != "" && strings.TrimSpace(legend) == "" {
			return fmt.Errorf("the legend %q does not identify %v", legend, series.Metric)
		}
		legends = append(legends, legend)
		for _, sample := range series.Values {
			value, err := strconv.ParseFloat(fmt.Sprint(sample[1]), 64)
			drawn = drawn || err == nil && !math.IsInf(value, 0) && (value > 0 || value == 0 && slices.Contains(quietPanels, q.panel))
		}
	}
	if !drawn {
		return fmt.Errorf("no data in the series %q", legends)
	}
	return nil
}
