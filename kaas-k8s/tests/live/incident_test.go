package live

import (
	"context"
	"errors"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestMistakeIsUndoneWhileEverythingRuns deletes three topics under a producer, a consumer group
// and a loop of kubectl apply, and follows the manual after two more backups. A client deletes
// orders and visits, and the producer writes to the new visits. The KafkaTopic of carts is pruned.
func TestMistakeIsUndoneWhileEverythingRuns(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "keeps restic's repository in a folder of the node")
	if os.Getenv("KAAS_LIVE_RESTIC") == "" {
		t.Skip("the rig has no image of restic")
	}
	inParallel(t)
	n := newNamespace(t, "incident")
	page := n.openResticPage()
	page.enter("helm install kaas deploy/helm/kaas -n kafka --values values.yaml --wait")
	kaas := func(line string) string {
		return n.kubectl(append([]string{"exec", "kaas-0", "--", "/kaas"}, strings.Fields(line)...)...)
	}
	topics, ids := []string{"orders", "visits", "carts"}, map[string]string{}
	manifests := onBulk("orders") + onBulk("visits") + onBulk("carts")
	n.apply(manifests)
	for _, topic := range topics {
		ids[topic] = n.ready(topic)
		n.write(topic, topic+"-read", topic+"-unread")
		kaas("groups reset-offsets billing --to 1 -t " + topic)
	}
	n.repeatUntilCleanup(3*time.Second, func(context.Context) {
		_, _ = n.run(manifests, "kubectl", "--namespace", n.name, "apply", "-f", "-") // may race with a deletion
	})
	app := n.startLaggingApplication(topics)
	app.send("orders", "orders-saved")
	page.followThrough("kubectl delete")

	time.Sleep(time.Second) // the manual's times have whole seconds
	mistake := time.Now().UTC().Format(time.RFC3339)
	kaas("topics delete orders visits")
	n.kubectl("delete", "kafkatopic/carts", "--wait=false")
	for _, topic := range topics {
		n.eventually(topic+" is created again", func() bool { return n.ready(topic) != ids[topic] })
	}
	app.consumer.ResumeFetchTopics(topics...)
	app.send("visits", "visits-new")
	app.expect("visits-new")
	for i := range 2 {
		job := "later-" + strconv.Itoa(i)
		n.kubectl("create", "job", job, "--from", "cronjob/kaas-backup")
		n.kubectl("wait", "--for=condition=Complete", "job/"+job, "--timeout", waitTimeout.String())
	}

	const expiring = `{.status.conditions[?(@.type=="RecordsExpiring")].message}`
	undelete := "topics restore --id " + ids["carts"] + " -- carts"
	n.eventually("a condition, an event and kaas status say how to get the records", func() bool {
		status, _ := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "status")
		events := n.kubectl("get", "events", "--field-selector", "reason=RecordsExpiring,involvedObject.name=carts", "-o", "jsonpath={.items[*].message}")
		return strings.Contains(n.get("kafkatopic/carts", expiring), undelete) && strings.Contains(events, undelete) && strings.Contains(status, undelete)
	})
	kaas(undelete)
	namesake := n.ready("orders")
	page.restoreTopics(mistake)

	app.consumer.AddConsumeTopics("visits-old")
	app.send("orders", "orders-later")
	app.send("carts", "carts-later")
	app.expect("orders-unread", "orders-saved", "orders-later", "visits-unread", "carts-unread", "carts-later")
	for _, topic := range topics {
		if _, again := app.consumed.Load(topic + "-read"); again {
			t.Errorf("the group has lost its position in %s", topic)
		}
	}
	n.expect("orders", "orders-read", "orders-unread", "orders-saved", "orders-later")
	n.expect("carts", "carts-read", "carts-unread", "carts-later")
	n.expect("visits-old", "visits-read", "visits-unread")
	n.expect("visits", "visits-new")
	n.eventually("the resources show the returned topics", func() bool {
		return n.ready("orders") != namesake && n.ready("carts") == ids["carts"] && n.get("kafkatopic/carts", expiring) == ""
	})
	if settings := kaas("topics describe orders"); !strings.Contains(settings, "kaas.cleanup.paused=true") {
		t.Errorf("kubectl apply has resumed the retention:\n%s", settings)
	}
}

func (n *namespace) repeatUntilCleanup(interval time.Duration, do func(context.Context)) {
	var running sync.WaitGroup
	n.t.Cleanup(running.Wait)
	running.Go(func() {
		for ctx := n.t.Context(); ctx.Err() == nil; time.Sleep(interval) {
			do(ctx)
		}
	})
}

// laggingApplication has one producer and one member of a group for the whole test. As franz-go
// requires, both purge a topic whose id has changed.
type laggingApplication struct {
	n                  *namespace
	producer, consumer *kgo.Client
	consumed           sync.Map // by value
}

// startLaggingApplication leaves the consumer's topics paused.
func (n *namespace) startLaggingApplication(topics []string) *laggingApplication {
	options := []kgo.Opt{kgo.AllowAutoTopicCreation(), kgo.MetadataMinAge(time.Second), kgo.MetadataMaxAge(5 * time.Second)}
	a := &laggingApplication{n: n, producer: n.client(options...)}
	a.consumer = n.client(append(options, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics(topics...), kgo.FetchMaxWait(time.Second))...)
	a.consumer.PauseFetchTopics(topics...)
	n.repeatUntilCleanup(100*time.Millisecond, func(ctx context.Context) {
		fetches := a.consumer.PollFetches(ctx)
		fetches.EachRecord(func(r *kgo.Record) { a.consumed.Store(string(r.Value), true) })
		fetches.EachError(func(topic string, _ int32, err error) {
			if errors.Is(err, kerr.UnknownTopicID) && topic != "" {
				a.consumer.PurgeTopicsFromClient(topic)
				a.consumer.AddConsumeTopics(topic)
			}
		})
	})
	return a
}

func (a *laggingApplication) send(topic, value string) {
	a.n.t.Helper()
	a.n.eventually(value+" is acknowledged", func() bool {
		ctx, cancel := context.WithTimeout(a.n.t.Context(), time.Minute)
		defer cancel()
		err := a.producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr()
		if err != nil {
			a.n.t.Logf("send %s: %v", value, err)
			a.producer.PurgeTopicsFromClient(topic)
		}
		return err == nil
	})
}

func (a *laggingApplication) expect(values ...string) {
	a.n.t.Helper()
	for _, value := range values {
		a.n.eventually("the group reads "+value, func() bool {
			_, read := a.consumed.Load(value)
			return read
		})
	}
}
