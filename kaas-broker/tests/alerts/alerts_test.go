package alerts

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

func TestHealthyApplicationsRaiseNoAlert(t *testing.T) {
	testtier.Nightly(t)
	c := harness.StartCluster(t, 3, harness.Options{})
	c.AwaitBalance(t)
	p := startPrometheus(t, c)
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers[0].Bootstrap()), kgo.TransactionalID("test"))
	must.Succeed(t, err)
	defer client.Close()
	for _, group := range startApplications(t, c, kadm.NewClient(client)) {
		p.await(t, fmt.Sprintf(`kaas_group_offset{group=%q}`, group))
	}
	const aborted = "quiet-transactions-"
	for _, library := range canary.Libraries() {
		must.Succeed(t, client.BeginTransaction())
		for range 20 {
			must.Succeed(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: aborted + library}).FirstErr())
		}
		must.Succeed(t, client.EndTransaction(t.Context(), kgo.TryAbort))
	}
	// This group misses a single record, and must raise the only alert.
	var stuck kadm.Offsets
	stuck.AddOffset(aborted+canary.Franz, 0, 0, -1)
	must.Succeed(t, kadm.NewClient(client).CommitAllOffsets(t.Context(), "stuck", stuck))
	p.await(t, `ALERTS{alertname="KaasGroupStuck", alertstate="firing", group="stuck"}`)
	p.await(t, `kaas:group_lag:records{group="stuck"} offset 65s`)
	p.await(t, fmt.Sprintf(`kaas:group_lag:records{group=%q} > 20`, aborted+canary.Librdkafka))

	// An alert that has been pending for half of the hour counts as raised.
	raised, err := p.query(`count_over_time(ALERTS{alertstate="firing", group!="stuck"}[65s]) or count_over_time(ALERTS{group!="stuck"}[65s]) > 15`)
	if err != nil || len(raised) > 0 {
		t.Errorf("alerts: %v, %v", raised, err)
	}
	checkRules(t, p)
	checkDashboard(t, p)
}

// startApplications returns their groups. A quiet application sends one record.
func startApplications(t *testing.T, c *harness.Cluster, admin *kadm.Client) (groups []string) {
	harness.Suite(t, "canary-python/bin/python")
	all := slices.Concat(canary.Libraries(), canary.OtherLibraries())
	for _, o := range []canary.Options{
		{Prefix: "busy-", Libraries: all, Interval: 200 * time.Millisecond},
		{Prefix: "quiet-", Libraries: all, Interval: time.Hour},
		{Prefix: "busy-transactions-", Libraries: canary.Libraries(), Interval: 500 * time.Millisecond, Workload: canary.Transactions},
		{Prefix: "quiet-transactions-", Libraries: canary.Libraries(), Interval: time.Hour, Workload: canary.Transactions},
	} {
		o.Bootstrap, o.Partitions = c.Bootstrap(), 1
		o.Root, o.KafkaHome = harness.Root(t), filepath.Dir(harness.ShellTools(t, harness.Java44))
		for _, library := range o.Libraries {
			_, err := admin.CreateTopic(t.Context(), 1, 3, nil, o.Prefix+library)
			must.Succeed(t, err)
			groups = append(groups, o.Prefix+library)
		}
		c.Settle(t)
		_, stop := canary.Start(t.Context(), o)
		t.Cleanup(stop)
	}
	return groups
}

func checkRules(t *testing.T, p prometheus) {
	var loaded struct {
		Groups []struct {
			Rules []struct{ Name, Health, LastError string }
		}
	}
	must.Succeed(t, p.get("rules", &loaded))
	for _, group := range loaded.Groups {
		for _, rule := range group.Rules {
			if rule.Health != "ok" {
				t.Errorf("%+v", rule)
			}
		}
	}
}

// checkDashboard wants a result of each query, unless it is about a fault or an unused feature.
func checkDashboard(t *testing.T, p prometheus) {
	optional := regexp.MustCompile(`mirror|remote|team|backup|quota|certificate|problems|standby|share|kubernetes|errors|auth`)
	variables := strings.NewReplacer("$job", "kaas", "$namespace", "kafka", "$__rate_interval", "1m", "$__range", "1h")
	queries := regexp.MustCompile(`"expr": (".*")`).FindAllStringSubmatch(chartFile(t, "dashboards/kaas.json"), -1)
	if len(queries) == 0 {
		t.Error("the dashboard has no query")
	}
	for _, match := range queries {
		var expression string
		must.Succeed(t, json.Unmarshal([]byte(match[1]), &expression))
		if found, err := p.query(variables.Replace(expression)); err != nil || len(found) == 0 && !optional.MatchString(expression) {
			t.Errorf("no result for %s: %v", expression, err)
		}
	}
}
