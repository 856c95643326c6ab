package main

// The rows of the libraries time the calls that their READMEs show. They run in this process, on
// inputs that grow with the inventory. This file has what they share, and brokertest. The other rows
// are in growthlog.go and growthpackages.go.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
)

// libraryRow is an operation of a library. prepare builds its input, which is not timed.
type libraryRow struct {
	name    string
	scope   scope
	prepare func(context.Context, *libraryInput) (call func() error, _ error)
}

// libraryInput is what one row works on at one size of the inventory.
type libraryInput struct {
	row     string
	names   []string // those of the inventory
	dir     string   // empty at first
	call    func() error
	closers []func() error
}

func libraryCalls() []growthRow {
	input := new(libraryInput) // only one exists at a time, so that no row pays for the memory of others
	rows := slices.Concat(logCalls(), codecCalls(), authCalls(), coordinatorCalls(), otherCalls(), brokertestCalls())
	return forEach(rows, func(r libraryRow) growthRow {
		run := func(ctx context.Context, v *inventory) error { return input.run(ctx, v, r) }
		return growthRow{name: "library " + r.name, scope: r.scope, run: run, onlyKaas: true}
	})
}

// run counts this process's CPU time for the call, like that of a command. The run that warms up
// prepares the input.
func (in *libraryInput) run(ctx context.Context, v *inventory, r libraryRow) error {
	if in.row != r.name || len(in.names) != len(v.names) {
		if err := in.replace(context.WithoutCancel(ctx), v, r); err != nil {
			return err
		}
	}
	before, beforeErr := exactCPUTime(os.Getpid())
	err := in.call()
	after, afterErr := exactCPUTime(os.Getpid())
	v.commandTime += after - before
	return cmp.Or(err, beforeErr, afterErr)
}

func (in *libraryInput) replace(ctx context.Context, v *inventory, r libraryRow) (err error) {
	for _, closer := range slices.Backward(in.closers) {
		err = errors.Join(err, closer())
	}
	*in = libraryInput{names: v.names, dir: v.file("library")}
	if err := errors.Join(err, os.RemoveAll(in.dir), os.Mkdir(in.dir, 0o750)); err != nil {
		return err
	}
	if in.call, err = r.prepare(ctx, in); err != nil {
		return fmt.Errorf("prepare: %w", err)
	}
	in.row = r.name
	runtime.GC()
	return nil
}

// later calls closer when the input is replaced.
func (in *libraryInput) later(closer func() error) { in.closers = append(in.closers, closer) }

// runInBackground runs a server until the input is replaced. The row's calls show if it has failed.
func (in *libraryInput) runInBackground(ctx context.Context, run func(context.Context) error) {
	ctx, stop := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = run(ctx) })
	in.later(func() error {
		stop()
		running.Wait()
		return nil
	})
}

// thousandTimes is for a call that takes less time than reading the clock.
func thousandTimes(call func() error) func() error {
	return func() (err error) {
		for i := 0; i < 1000 && err == nil; i++ {
			err = call()
		}
		return err
	}
}

// expectCount keeps a row from timing a call that has done less than it should.
func expectCount(got, want int, err error) error {
	if err == nil && got != want {
		return fmt.Errorf("got %d items instead of %d", got, want)
	}
	return err
}

// brokertestCalls come last, because they leave nothing open.
func brokertestCalls() []libraryRow {
	row := func(name string, s scope, test func(t testing.TB, partitions int32)) libraryRow {
		return libraryRow{"brokertest." + name, s, func(_ context.Context, in *libraryInput) (func() error, error) {
			partitions := int32(max(len(in.names)/growthFactor, 1))
			return func() error { return runTest(func(t testing.TB) { test(t, partitions) }) }, nil
		}}
	}
	return []libraryRow{
		row("Start", oneItem, func(t testing.TB, _ int32) { brokertest.Start(t) }),
		row("Start, CreateTopic", allItems, func(t testing.TB, partitions int32) {
			brokertest.Start(t).CreateTopic("orders", partitions, nil)
		}),
		row("StartCluster", oneItem, func(t testing.TB, _ int32) { brokertest.StartCluster(t, 3) }),
		row("StartCluster, CreateTopic, CreateUser, Allow, Kill", allItems, func(t testing.TB, partitions int32) {
			cluster := brokertest.StartCluster(t, 3, brokertest.Authorization())
			cluster.CreateTopic("orders", partitions, nil)
			cluster.CreateUser("ada", "secret")
			cluster.Allow("ada", brokertest.Topic("orders"), brokertest.Read, brokertest.Write)
			cluster.Leader("orders", 0).Kill()
		}),
	}
}

// runTest runs a test and its cleanups, and returns its failures.
func runTest(test func(testing.TB)) error {
	t := new(standaloneTest)
	var running sync.WaitGroup // each step has a goroutine, which Fatalf can end
	running.Go(func() { test(t) })
	running.Wait()
	for _, cleanup := range slices.Backward(t.cleanups) {
		running.Go(cleanup)
		running.Wait()
	}
	return t.failures
}

// standaloneTest has the methods of testing.TB that brokertest calls.
type standaloneTest struct {
	testing.TB

	cleanups []func()
	failures error
}

func (*standaloneTest) Helper()             {}
func (*standaloneTest) Logf(string, ...any) {}
func (t *standaloneTest) Cleanup(f func())  { t.cleanups = append(t.cleanups, f) }
func (t *standaloneTest) Failed() bool      { return t.failures != nil }

func (t *standaloneTest) Errorf(format string, values ...any) {
	t.failures = errors.Join(t.failures, fmt.Errorf(format, values...))
}

func (t *standaloneTest) Fatalf(format string, values ...any) {
	t.Errorf(format, values...)
	runtime.Goexit()
}
