package integration_test

import (
	"context"
	"net"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	metricnoop "go.opentelemetry.io/otel/metric/noop"
	tracenoop "go.opentelemetry.io/otel/trace/noop"

	"github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestZeroOptions(t *testing.T) {
	eachField(t, func(t *testing.T, field string, leaveOut func(*broker.Options)) {
		loaded, err := config.Load(config.Input{Args: []string{"--listeners", "PLAINTEXT://127.0.0.1:0", "--health-addr", "127.0.0.1:0"}})
		if err != nil {
			t.Fatal(err)
		}
		o := broker.Options{
			Config: loaded, Version: "1", MeterProvider: metricnoop.NewMeterProvider(), TracerProvider: tracenoop.NewTracerProvider(),
			MetricsHandler: http.NotFoundHandler(), OpenFiles: 1 << 20, Memory: vfs.NewMem(0), Clock: time.Now,
			Listen: func(ctx context.Context, address string) (net.Listener, error) {
				return new(net.ListenConfig).Listen(ctx, "tcp", address)
			},
			Dial:          new(net.Dialer).DialContext,
			Elected:       func(context.Context, declare.Term) {},
			CheckPlatform: func(context.Context) error { return nil },
			MissingData:   func() ([]string, bool) { return nil, true },
			DelayReady:    func() error { return nil },
			WrapFS:        func(inner vfs.FS) vfs.FS { return inner },
			WrapAPI:       func(api protocol.API) protocol.API { return api },
			WrapDelivery:  func(d coordinator.Delivery) coordinator.Delivery { return d },
		}
		leaveOut(&o)
		if b, err := broker.Open(t.Context(), o); (err != nil) != (field == "Config") {
			t.Fatalf("Open: %v", err)
		} else if err == nil {
			expectRoundTrip(t, b)
		}
	})
}

func TestConfigWithoutItsDirectoriesIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, field := range []string{"Mode", "DataDir", "ClusterDir", "DataVolume"} {
		loaded, err := config.Load(config.Input{Args: []string{"--listeners", "PLAINTEXT://127.0.0.1:0", "--health-addr", "off", "--data-dir", t.TempDir()}})
		if err != nil {
			t.Fatal(err)
		}
		reflect.ValueOf(loaded).Elem().FieldByName(field).SetZero()
		if _, err := broker.Open(t.Context(), broker.Options{Config: loaded}); err == nil || !strings.Contains(err.Error(), field) {
			t.Errorf("without %s: %v", field, err)
		}
	}
}

// expectRoundTrip runs a broker, and produces and consumes one record.
func expectRoundTrip(t *testing.T, b *broker.Broker) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	ended := make(chan error, 1)
	go func() { ended <- b.Run(ctx) }()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Run: %v", err)
		}
	}()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr("PLAINTEXT").String()), kgo.ConsumeTopics("t"),
		kgo.AllowAutoTopicCreation(), kgo.MetadataMinAge(10*time.Millisecond), kgo.FetchMaxWait(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "t"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if fetches := client.PollFetches(ctx); fetches.NumRecords() != 1 {
		t.Errorf("%d records: %v", fetches.NumRecords(), fetches.Err())
	}
}

// eachField runs test for each exported field of T, including nested ones, and once for none.
// leaveOut sets that field to its zero value.
func eachField[T any](t *testing.T, test func(t *testing.T, field string, leaveOut func(*T))) {
	t.Run("complete", func(t *testing.T) { test(t, "", func(*T) {}) })
	var visit func(prefix string, parent []int, of reflect.Type)
	visit = func(prefix string, parent []int, of reflect.Type) {
		for f := range of.Fields() {
			if !f.IsExported() {
				continue
			}
			name, index := prefix+f.Name, slices.Concat(parent, f.Index)
			t.Run(name, func(t *testing.T) {
				test(t, name, func(o *T) { reflect.ValueOf(o).Elem().FieldByIndex(index).SetZero() })
			})
			if f.Type.Kind() == reflect.Struct {
				visit(name+".", index, f.Type)
			}
		}
	}
	visit("", nil, reflect.TypeFor[T]())
}
