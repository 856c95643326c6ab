package brokertest_test

import (
	"fmt"
	"net"
	"runtime"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
)

func TestSharedBrokerOutlivesItsTests(t *testing.T) {
	shared, stop, err := brokertest.StartShared()
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	shared.CreateTopic("orders", 1, nil)
	t.Run("with faults", func(t *testing.T) {
		broker := shared.For(t)
		produce(t, newClient(t, broker), "orders", "first")
		broker.Intercept(brokertest.AnyKey, -1, brokertest.Fail(kerr.InvalidRequest.Code))
		broker.HookFiles(brokertest.FullDisk())
	})
	if message := failureOf(t, func(t testing.TB) { shared.For(t).CreateTopic("orders", 1, nil) }); !strings.Contains(message, "exists") {
		t.Errorf("the test that borrowed the broker failed with %q", message)
	}
	produce(t, newClient(t, shared), "orders", "second")
	if got := fmt.Sprint(consume(t, shared, "orders", 2)); got != "[first second]" {
		t.Errorf("consumed %s", got)
	}
	stop()
	if conn, err := net.Dial("tcp", shared.Addr()); err == nil {
		conn.Close()
		t.Error("the broker still listens")
	}
}

func TestSharedCluster(t *testing.T) {
	shared, stop, err := brokertest.StartSharedCluster(2)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	cluster := shared.For(t)
	cluster.CreateTopic("orders", 1, nil)
	if cluster.MoveLeader("orders", 0, shared.Broker(2)); cluster.Leader("orders", 0) != cluster.Broker(2) {
		t.Error("broker 2 does not lead")
	}
}

func TestSharedStartReturnsItsError(t *testing.T) {
	if broker, _, err := brokertest.StartShared(brokertest.Config("num.partitions", "none")); broker != nil || err == nil || !strings.Contains(err.Error(), "num.partitions") {
		t.Errorf("started %v, %v", broker, err)
	}
	if _, _, err := brokertest.StartSharedCluster(0); err == nil {
		t.Error("started a cluster without brokers")
	}
}

// failureOf returns the message with which a function fails its test, or "".
func failureOf(t *testing.T, test func(testing.TB)) string {
	recorder, done := &fatalRecorder{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		test(recorder)
	}()
	<-done
	return recorder.message
}

type fatalRecorder struct {
	testing.TB
	message string
}

func (r *fatalRecorder) Fatalf(format string, values ...any) {
	r.message = fmt.Sprintf(format, values...)
	runtime.Goexit()
}
