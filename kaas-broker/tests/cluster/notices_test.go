package cluster

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
)

// TestFailoverNoticesDoNoHarm freezes each broker of two clusters, and thus each coordinator and
// the active controller: briefly, and for longer than a session timeout. An application may see
// errors, duplicates or a wrong order with notices only if it sees as many without.
func TestFailoverNoticesDoNoHarm(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	harness.Find(t, "java")
	harness.Suite(t, "python/bin/python")
	with, without := startNoticeRun(t, true), startNoticeRun(t, false)
	both := []*noticeRun{with, without}
	observeAll(t, both)
	for _, freeze := range []time.Duration{5 * time.Second, 70 * time.Second} {
		for i := range with.Brokers {
			if !t.Run(fmt.Sprintf("broker %d for %v", i+1, freeze), func(t *testing.T) { freezeInAll(t, both, i, freeze) }) {
				return
			}
		}
	}
	for i, a := range with.applications {
		if len(with.errors[i]) > len(without.errors[i]) {
			t.Errorf("%s sees with notices %q, and without %q", a.Topic, with.errors[i], without.errors[i])
		}
	}
}

// noticeRun is a cluster with an application for each library and workload.
type noticeRun struct {
	*harness.Cluster
	notices      bool
	applications []*canary.Application
	errors       [][]string // of each application
}

func startNoticeRun(t *testing.T, notices bool) *noticeRun {
	const partitions = 3
	r, dir := &noticeRun{Cluster: &harness.Cluster{}, notices: notices}, t.TempDir()
	keyStore, trusted := writeLoopbackCertificate(t)
	var secure []string
	for i := range 3 {
		secure = append(secure, harness.FreeAddress(t))
		r.Add(t, harness.Options{Dir: dir, Listeners: []string{"SSL://" + secure[i]}, Overrides: map[string]string{
			"kaas.fault.history.action": "report", "kaas.failover.notices": fmt.Sprint(notices),
			"ssl.keystore.type": "PEM", "ssl.keystore.location": keyStore,
		}})
	}
	for _, o := range []canary.Options{
		{Prefix: "transactions-", Workload: canary.Transactions, Interval: time.Second, Bootstrap: strings.Join(secure, ","), TrustedPEM: trusted},
		{Prefix: "one-retry-", Workload: canary.OneRetry, Interval: 500 * time.Millisecond, Bootstrap: r.Bootstrap()},
		{Prefix: "idle-", Interval: 12 * time.Second, Bootstrap: r.Bootstrap()},
	} {
		o.Root, o.KafkaHome = harness.Root(t), filepath.Dir(harness.ShellTools(t, harness.Java44))
		o.Partitions, o.ShortProducerTimeouts = partitions, true
		createReplicated(t, r.Cluster, partitions, o.Prefix+canary.Java, o.Prefix+canary.Librdkafka, o.Prefix+canary.Franz)
		applications, stop := canary.Start(t.Context(), o)
		t.Cleanup(stop)
		r.applications = append(r.applications, applications...)
	}
	r.errors = make([][]string, len(r.applications))
	return r
}

func freezeInAll(t *testing.T, runs []*noticeRun, broker int, freeze time.Duration) {
	for _, r := range runs {
		r.AwaitBalance(t)
		t.Logf("notices=%t: it is the active controller: %t", r.notices, r.Brokers[broker] == r.Controller(t))
	}
	for _, r := range runs {
		r.Brokers[broker].Freeze(t)
	}
	time.Sleep(freeze)
	for _, r := range runs {
		r.Brokers[broker].Thaw(t)
	}
	observeAll(t, runs)
}

// observeAll waits until all applications have caught up. Waits and records that a producer with
// one retry has given up depend on the machine, so they are only logged.
func observeAll(t *testing.T, runs []*noticeRun) {
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	var observing sync.WaitGroup
	for _, r := range runs {
		for i, a := range r.applications {
			observing.Go(func() {
				observed, err := a.Observe(ctx)
				r.errors[i] = append(r.errors[i], observed.Errors...)
				if t.Logf("%s notices=%t: %+v", a.Topic, r.notices, observed); err != nil {
					t.Errorf("%s notices=%t: %v", a.Topic, r.notices, err)
				}
			})
		}
	}
	if observing.Wait(); t.Failed() {
		t.FailNow()
	}
}

// writeLoopbackCertificate writes that of package httptest, with and without its key.
func writeLoopbackCertificate(t *testing.T) (keyStore, trusted string) {
	server := httptest.NewTLSServer(nil)
	server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	write := func(content []byte) string {
		path := filepath.Join(t.TempDir(), "tls.pem")
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	return write(append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), certificate...)), write(certificate)
}
