//go:build unix

package browser

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/internal/status/statuspage"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	markup = `<img src=x onerror="document.title='run'"><b>bold</b>`
	secret = "the-content-of-a-record"
)

func TestStatusPageOfACluster(t *testing.T) {
	t.Parallel()
	b := openTab(t)
	cluster := harness.StartCluster(t, 3, harness.Options{Overrides: map[string]string{
		"num.partitions": "6", "auto.create.topics.enable": "true", "group.initial.rebalance.delay.ms": "0",
		"log.retention.hours": "1",
	}})
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(cluster.Bootstrap(), ",")...), kgo.AllowAutoTopicCreation(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(50*time.Millisecond),
		kgo.MaxVersions(kversion.V3_7_0())) // commit names its topic, which OffsetCommit v10 cannot
	must.Succeed(t, err)
	defer client.Close()
	var records []*kgo.Record
	for i := range int32(60) {
		records = append(records, &kgo.Record{Topic: "orders", Partition: i % 6, Value: []byte(secret)})
	}
	must.Succeed(t, client.ProduceSync(ctx, records...).FirstErr())
	commit(ctx, t, client, markup, 3)

	// The page of a broker that is not the controller needs the other brokers for most figures.
	controller := cluster.Controller(t)
	others := slices.DeleteFunc(slices.Clone(cluster.Brokers), func(b *harness.Broker) bool { return b == controller })
	url := others[0].HealthURL(t)
	b.open(url)
	b.see("#summary", `^1 topic · 6 partitions · 1 group`)
	b.see("#brokers tbody", `controller`)
	b.await(element("#mirrors")+".offsetHeight", `^0$`)
	b.await(`[...document.querySelectorAll("#brokers td:nth-child(4)")].map((leads) => leads.innerText)`, `^2,2,2$`)
	b.see("#brokers .note", `^Load is the broker's share `)
	b.see("#volumes tbody", `default 6 partitions.* \d+% .* free of`)
	b.see("#topics tbody", `^orders 6 [1-9][\d.,]* k?B `)
	b.see("#groups tbody", `^`+regexp.QuoteMeta(markup)+` classic Empty 0 42$`)
	b.click("#groups .link")
	b.see("#details", regexp.QuoteMeta(markup)+`.* orders-0 3 10 7 .* orders-5 3 10 7$`)
	b.see("#details-members tbody", `^The group has no members\.$`)
	b.await(`document.querySelectorAll("main img, dialog img, .link b, h2 b").length`, `^0$`)
	b.click("#details-table .link")
	b.see("#details-groups tbody", `^`+regexp.QuoteMeta(markup)+` classic Empty 0 42$`)
	b.see("#details-settings tbody", `^retention.ms 3600000 1 hour broker cleanup.policy delete default `)
	b.see("#details-summary", `^6 partitions · .* records/s · .*B/s in · .*B/s out$`)
	b.click("#details form button")
	for _, path := range []string{"overview", "topics", "groups", "partitions?topic=orders"} {
		if _, body := get(t, url+"status/"+path); strings.Contains(body, secret) {
			t.Errorf("%s shows a record: %s", path, body)
		}
	}
	expectPartIsForBrokersOnly(t, controller)
	expectSameAsCommandLine(t, b, cluster.Bootstrap(), markup)

	classic, err := kgo.NewClient(kgo.SeedBrokers(controller.Bootstrap()), kgo.ClientID(markup), kgo.MaxVersions(kversion.V3_7_0()),
		kgo.ConsumerGroup(markup), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	must.Succeed(t, err)
	t.Cleanup(classic.Close)
	b.click("#groups .link")
	b.see("#details-members tbody", regexp.QuoteMeta(markup)+` Stable – 6 orders:0-5 42$`)
	b.see("#details-table tbody", `^orders-0 .* · `+regexp.QuoteMeta(markup)+` 3 10 7 `)
	b.click("#details form button")
	classic.Close()

	// The group takes up the consumer protocol.
	consumer, err := kgo.NewClient(kgo.SeedBrokers(controller.Bootstrap()), kgo.ClientID(markup),
		kgo.ConsumerGroup(markup), kgo.ConsumeTopics("orders"), kgo.ServerSideBalancer(), kgo.DisableAutoCommit())
	must.Succeed(t, err)
	t.Cleanup(consumer.Close)
	b.see("#groups tbody", ` consumer Stable 1 42`)
	b.click("#groups .link")
	b.see("#details-members tbody", regexp.QuoteMeta(markup)+` Stable \d+ 6 orders:0-5 42$`)
	b.await(`document.querySelectorAll("dialog img, dialog b").length`, `^0$`)
	b.click("#details form button")
	consumer.Close()

	source := harness.Start(t, harness.Options{})
	harness.Command{Program: harness.Binary(t), Arguments: []string{"topics", "create", "audit", "orders", "-b", source.Bootstrap()}}.Run(t)
	harness.Command{Program: harness.Binary(t), Input: "bootstrap.servers=" + source.Bootstrap(), Arguments: []string{
		"mirror", "create", "old", "--source-config", "/dev/stdin", "-b", cluster.Bootstrap(),
	}}.Run(t)
	b.see("#mirrors tbody", `^orders old blocked – – .*resync.* audit old mirroring 0 \d+ s`)
	b.await(element("#mirrors")+".hidden", `^false$`)

	for _, command := range []string{"create nightly", "create weekly", "delete nightly --backed-up"} {
		harness.Command{Program: harness.Binary(t), Arguments: strings.Fields("snapshots " + command + " -b " + cluster.Bootstrap())}.Run(t)
	}
	b.see("#snapshots tbody", `^weekly \d+ s .* 7 [\d.]+ kB$`)
	b.see("#summary", `last backup \d+ s ago`)

	// From here on the page updates by itself.
	var producing sync.WaitGroup
	defer producing.Wait()
	defer cancel()
	producing.Go(func() {
		for ctx.Err() == nil {
			client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte(secret)})
			time.Sleep(50 * time.Millisecond)
		}
	})
	// Only partition 0 is written, so its leader has all of the load.
	b.await(`[...document.querySelectorAll("#brokers td:nth-child(5)")].map((load) => load.innerText)`, `(^|,)(100|[5-9]\d)%`)
	b.open(url + "#topic=orders")
	b.see("#details-table tbody", `^0 \d default [^%]* [\d.]*[1-9][\d.]* 100% [\d.]+ k?B 1 [^%]*$`)
	b.click("#details form button")
	others[1].Kill(t)
	b.see("#problems", `Error Broker \d is fenced: (it closed|its heartbeats have|it was the controller)`)
	b.see("#problems", `docs/runbook\.md#kaasbrokergone`)
	b.see("#moves tbody", `broker \d is fenced: `)
	b.see("#volumes tbody td:nth-child(3)", `[1-9]`) // calls a second
	b.see("#charts", `^Records in [\d.]*[1-9][\d.]*/s .* Mean sync latency [\d.,]+ .?s`)
	b.await(`document.querySelectorAll("#charts .line").length`, `^[1-4]$`)
	others[0].Kill(t)
	b.see("#health", `^Broker not answering$`)
}

// The peer port is open to the network even when the health port is not.
func expectPartIsForBrokersOnly(t *testing.T, broker *harness.Broker) {
	t.Helper()
	address := regexp.MustCompile(`"peer_address":"([^"]+)"`).FindStringSubmatch(broker.Log())
	if address == nil {
		t.Fatal("the log has no peer address")
	}
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	response, err := client.Get("https://" + address[1] + "/kaas.status.v1/part")
	must.Succeed(t, err)
	response.Body.Close()
	if response.StatusCode != http.StatusForbidden {
		t.Errorf("a client without a certificate got %s", response.Status)
	}
}

// commit sets a group's offset in each partition of orders. It retries, because the coordinator may
// still be loading, or may not know the topic yet.
func commit(ctx context.Context, t *testing.T, client *kgo.Client, group string, offset int64) {
	t.Helper()
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic = "orders"
	for i := range int32(6) {
		topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: i, Offset: offset, LeaderEpoch: -1})
	}
	for ; ; time.Sleep(50 * time.Millisecond) {
		request := kmsg.NewPtrOffsetCommitRequest()
		request.Group, request.Topics = group, []kmsg.OffsetCommitRequestTopic{topic}
		response, err := request.RequestWith(ctx, client)
		if err == nil {
			for _, p := range response.Topics[0].Partitions {
				if p.ErrorCode != 0 {
					err = kerr.ErrorForCode(p.ErrorCode)
				}
			}
		}
		if err == nil || ctx.Err() != nil {
			must.Succeed(t, err)
			return
		}
	}
}

func get(t *testing.T, url string) (status int, body string) {
	t.Helper()
	response, err := http.Get(url)
	must.Succeed(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must.Succeed(t, err)
	return response.StatusCode, string(text)
}

func TestStatusPageCanBeTurnedOff(t *testing.T) {
	t.Parallel()
	for enabled, want := range map[string]int{"true": http.StatusOK, "false": http.StatusNotFound} {
		broker := harness.Start(t, harness.Options{Overrides: map[string]string{"kaas.status.page.enable": enabled}})
		for _, path := range []string{"", "status/main.js", "status/overview"} {
			status, body := get(t, broker.HealthURL(t)+path)
			for deadline := time.Now().Add(timeout); status == http.StatusServiceUnavailable && time.Now().Before(deadline); {
				time.Sleep(10 * time.Millisecond)
				status, body = get(t, broker.HealthURL(t)+path)
			}
			if status != want {
				t.Errorf("enabled=%s: /%s answers %d %.200s", enabled, path, status, body)
			}
		}
	}
}

// largeCluster is a source with 2,000 topics of 4 partitions, one topic of 2,000, and oddNames.
type largeCluster struct{}

func (largeCluster) Counters() statuspage.Counters { return statuspage.Counters{} }

func (largeCluster) Ends() map[statuspage.PartitionID]int64 { return nil }

func (largeCluster) Brokers() (int32, []assignment.Broker) { return 0, nil }

func (largeCluster) Metadata() statuspage.Metadata {
	m := statuspage.Metadata{Brokers: []assignment.Broker{{State: assignment.Alive}}}
	for i := range 2000 {
		m.Topics = append(m.Topics, statuspage.Topic{Name: fmt.Sprintf("topic-%04d", i), Partitions: make([]statuspage.Partition, 4)})
	}
	m.Topics = append(m.Topics, statuspage.Topic{Name: strings.Repeat("w", 249), Partitions: make([]statuspage.Partition, 2000)})
	return m
}

func (c largeCluster) Part() *statuspage.Part {
	part := &statuspage.Part{Controller: true, Logs: map[string][]statuspage.Log{}}
	for _, name := range oddNames {
		part.Groups = append(part.Groups, statuspage.Group{Name: name, Members: 1})
	}
	for i, topic := range c.Metadata().Topics {
		for p := range topic.Partitions {
			part.Logs[topic.Name] = append(part.Logs[topic.Name], statuspage.Log{Partition: int32(p), Bytes: int64(i)})
		}
	}
	return part
}

func TestStatusPageWithTenThousandPartitions(t *testing.T) {
	t.Parallel()
	b := openTab(t)
	var page statuspage.Page
	go page.Run(t.Context(), largeCluster{}, func() *http.Client { return nil })
	server := httptest.NewServer(http.StripPrefix("/behind/a/proxy", &page))
	defer server.Close()

	b.open(server.URL + "/behind/a/proxy/")
	b.see("#health", `^Healthy$`)
	b.see("#summary", `^2,001 topics · 10,000 partitions`)
	b.see("#topics", `1–10 of 2,001 .* w{249} 2,000 .* topic-1999 `)
	b.await(`document.querySelectorAll("*").length < 1000`, `^true$`)

	b.resize(360, 700)
	b.await(`innerWidth`, `^360$`)
	b.await(`[document.documentElement, `+element("#topics .scroll")+`].map((e) => e.scrollWidth - e.clientWidth)`, `^0,0$`)
	b.resize(1280, 900)
	for scheme, background := range map[string]string{"light": `^rgb\(2\d\d,`, "dark": `^rgb\(\d\d,`} {
		b.call("Emulation.setEmulatedMedia", object{"features": []object{{"name": "prefers-color-scheme", "value": scheme}}})
		b.await(`getComputedStyle(document.body).backgroundColor`, background)
	}

	b.click("#topics .link")
	b.see("#details", `1–15 of 2,000`)
	b.click(`#details [data-sort="partition"]`)
	b.see("#details tbody", `^1999 `)
	b.click("#details form button")

	b.click(`#topics [data-sort="name"]`)
	b.see("#topics tbody", `^topic-0000 `)
	b.see(`#topics [aria-sort="ascending"]`, `^Topic$`)
	b.click(`[aria-label="Next page of topics"]`)
	b.see("#topics tbody", `^topic-0010 `)
	b.enter("#topics input", "C-123")
	b.see("#topics", `1–10 of 10 .* topic-1230 .* topic-1239 `)

	// An update keeps the keyboard focus.
	b.await(element("#topics .link")+".focus()", "undefined")
	b.await(`performance.clearResourceTimings()`, "undefined")
	b.await(`performance.getEntriesByType("resource").length > 4`, `^true$`)
	b.await(`document.activeElement.innerText`, `^topic-1230$`)

	expectLinks(b, server.URL+"/behind/a/proxy/")
}
