package readme

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// Three brokers are secured under a producer and a consumer group. Neither gets an error, and the
// group reads each record once.
func TestSecureARunningClusterPage(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	harness.Find(t, "openssl")
	const page = "security/running-cluster.md"
	var plain, secure [3]string
	for i := range plain {
		plain[i], secure[i] = harness.FreeAddress(t), harness.FreeAddress(t)
	}
	r := openPage(t, page, "127.0.0.1:9092", plain[0], "127.0.0.1:9095", secure[0])
	r.shell("kaas init --data-dir data").Run(t)
	var brokers [3]*harness.Process
	roll := func(settings, status string) {
		for i, old := range brokers {
			if old != nil {
				old.Terminate(t, recipeTimeout)
			}
			r.write("broker.properties", strings.NewReplacer("127.0.0.1:9092", plain[i], "127.0.0.1:9095", secure[i]).Replace(settings))
			const start = "exec kaas --data-dir data --config broker.properties --peer-listener 0 --health-addr off --node-id "
			brokers[i] = harness.Launch(t, r.shell(start+strconv.Itoa(i)), nil)
			harness.Eventually(t, recipeTimeout, func() error {
				got := r.shell(r.find(status).command).Try(t)
				listed := strings.Contains(got.Output, plain[i]) || strings.Contains(got.Output, secure[i])
				return equal("the broker is back in "+got.Output+got.Errors, got.Status == 0 && listed, true)
			})
		}
	}
	roll("listeners=PLAINTEXT://127.0.0.1:9092", "status -b "+plain[0])
	r.shell("kaas topics create orders --partitions 6 -b " + plain[0]).Run(t)
	stop := keepOrdering(t, plain[0], nil, nil)

	for _, s := range steps("```console\n" + blocks(t, "security/authentication.md#Passwords over TLS", "console")[0]) {
		r.shell(s.command).Run(t)
	}
	settings := blocks(t, page, "properties")
	roll(settings[0], "status -b "+plain[0])
	r.run("umask", "printf", "add ada", "--group-by", "add shop", "add billing")
	if r.try("--listener PLAINTEXT") == nil {
		t.Error("the old listener looks unused before its clients have moved")
	}
	stop()
	stop = keepOrdering(t, secure[0], credentialsOf(r, "shop"), credentialsOf(r, "billing"))
	r.repeat("--listener PLAINTEXT")
	roll(settings[0]+settings[1], "status -b "+secure[0])
	r.run("users list")
	stop()

	if open := listening(plain[:]); len(open) > 0 {
		t.Errorf("%s still accept clients", open)
	}
	denied := r.shell("kaas produce -t orders forged --command-config billing.properties -b " + secure[0]).Try(t)
	if denied.Status == 0 {
		t.Error("the consumer's user may produce")
	}
}

func credentialsOf(r *recipe, user string) []kgo.Opt {
	r.t.Helper()
	files := r.shell("cat ca.crt " + user + ".properties").Run(r.t)
	roots, password := x509.NewCertPool(), regexp.MustCompile(`password="(.*?)"`).FindStringSubmatch(files)
	if !roots.AppendCertsFromPEM([]byte(files)) || password == nil {
		r.t.Fatalf("the CA or the password is missing in\n%s", files)
	}
	return []kgo.Opt{
		kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
		kgo.SASL(scram.Auth{User: user, Pass: password[1]}.AsSha512Mechanism()),
	}
}

// keepOrdering writes, reads and commits one record after the other, until stop is called.
func keepOrdering(t *testing.T, address string, shop, billing []kgo.Opt) (stop func()) {
	t.Helper()
	producer := connect(t, address, shop...)
	consumer := connect(t, address, append(billing, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))...)
	must.Succeed(producer.t, passOrder(producer, consumer, 0))
	stopping, result := make(chan struct{}), make(chan error, 1)
	go func() {
		var err error
		for n, last := int32(1), false; err == nil && !last; n++ {
			select {
			case <-stopping:
				last = true
			case <-time.After(50 * time.Millisecond):
			}
			err = passOrder(producer, consumer, n)
		}
		result <- err
	}()
	stop = sync.OnceFunc(func() {
		close(stopping)
		if err := <-result; err != nil {
			t.Errorf("a client of %s: %v", address, err)
		}
		producer.Close()
		consumer.Close()
	})
	t.Cleanup(stop)
	return stop
}

func passOrder(producer, consumer *client, n int32) error {
	ctx, cancel := context.WithTimeout(producer.t.Context(), recipeTimeout)
	defer cancel()
	sent := []*kgo.Record{{Topic: "orders", Partition: n % 6, Value: fmt.Append(nil, producer.address, n)}}
	if err := producer.ProduceSync(ctx, sent...).FirstErr(); err != nil {
		return fmt.Errorf("produce: %w", err)
	}
	var read []*kgo.Record
	for len(read) == 0 {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("consume: %w", err)
		}
		read = fetches.Records()
	}
	if err := consumer.CommitRecords(ctx, read...); err != nil {
		return fmt.Errorf("commit: %w", err)
	}
	return equal("records", contents(read), contents(sent))
}
