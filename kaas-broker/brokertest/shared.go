package brokertest

import (
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
)

// StartShared is Start for TestMain, which has no testing.TB. The broker runs until stop is called.
// Each test gets it from [Broker.For]. A method of the returned broker itself panics where it would
// fail a test.
//
//	var shared *brokertest.Broker
//
//	func TestMain(m *testing.M) {
//		broker, stop, err := brokertest.StartShared()
//		if err != nil {
//			log.Fatal(err)
//		}
//		defer stop()
//		shared = broker
//		m.Run()
//	}
func StartShared(options ...Option) (broker *Broker, stop func(), err error) {
	return startShared(func(t reporter) *Broker { return start(t, options) })
}

// StartSharedCluster is StartShared for a cluster; see [StartCluster] and [Cluster.For].
func StartSharedCluster(n int, options ...Option) (cluster *Cluster, stop func(), err error) {
	return startShared(func(t reporter) *Cluster { return startCluster(t, n, options) })
}

func startShared[T any](start func(reporter) *T) (started *T, stop func(), err error) {
	t := new(mainReporter)
	defer func() {
		switch failure := recover().(type) {
		case nil:
		case fatalError:
			t.stop()
			err = failure.error
		default:
			panic(failure) //nolint:forbidigo // not this package's
		}
	}()
	return start(t), sync.OnceFunc(t.stop), nil
}

// For returns a shared broker for use in one test. Its methods fail that test, and the broker's log is
// printed if the test fails. Its interceptions and file hooks end with the test, but affect all
// clients until then. Everything else stays: topics, groups, users, and a stopped broker.
func (b *Broker) For(t testing.TB) *Broker {
	if b.cluster != nil {
		return b.cluster.For(t).Broker(b.id)
	}
	t.Cleanup(func() { b.log.printIfFailed(t) })
	return &Broker{t: t, borrowed: true, node: b.node}
}

// For is [Broker.For] for a shared cluster and its brokers.
func (c *Cluster) For(t testing.TB) *Cluster {
	t.Cleanup(func() { c.log.printIfFailed(t) })
	borrowed := &Cluster{t: t, log: c.log}
	for _, b := range c.brokers {
		borrowed.brokers = append(borrowed.brokers, &Broker{t: t, cluster: borrowed, borrowed: true, node: b.node})
	}
	return borrowed
}

// untilTestEnds undoes an injected fault when the test that has borrowed the broker ends.
func (b *Broker) untilTestEnds(undo func()) {
	if b.borrowed {
		b.t.Cleanup(undo)
	}
}

// reporter is what this package needs of a testing.TB.
type reporter interface {
	Helper()
	Cleanup(func())
	Failed() bool
	Logf(format string, values ...any)
	Errorf(format string, values ...any)
	Fatalf(format string, values ...any)
}

// mainReporter stands in for a test in TestMain.
type mainReporter struct {
	cleanups []func() // only the start adds to them
	failed   atomic.Bool
}

type fatalError struct{ error }

func (*mainReporter) Helper()            {}
func (t *mainReporter) Cleanup(f func()) { t.cleanups = append(t.cleanups, f) }
func (t *mainReporter) Failed() bool     { return t.failed.Load() }

func (*mainReporter) Logf(format string, values ...any) {
	fmt.Fprintf(os.Stderr, "brokertest: "+format+"\n", values...)
}

func (t *mainReporter) Errorf(format string, values ...any) {
	t.failed.Store(true)
	t.Logf(format, values...)
}

func (t *mainReporter) Fatalf(format string, values ...any) {
	t.failed.Store(true)
	panic(fatalError{fmt.Errorf(format, values...)}) //nolint:forbidigo // there is no test to end
}

func (t *mainReporter) stop() {
	for _, cleanUp := range slices.Backward(t.cleanups) {
		cleanUp()
	}
}
