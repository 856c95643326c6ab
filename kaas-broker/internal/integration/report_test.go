package integration_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// A broker is ready when its partitions are, not before it has looked at them, and no longer once
// it drains.
func TestReadyMeansServed(t *testing.T) {
	memory := vfs.NewMem(16 << 20)
	before := open(t, broker.Options{Memory: memory})
	if err := before.Ready(); err == nil || !strings.Contains(err.Error(), "4 to go") {
		t.Errorf("before the coordinator's slots are taken: %v", err)
	}
	stop := serve(t, before)
	awaitReady(t, before)
	if err := before.CreateTopic(within(t), "orders", 3, nil); err != nil {
		t.Fatal(err)
	}
	if err := before.Ready(); err != nil {
		t.Errorf("with all partitions served: %v", err)
	}
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	if err := before.Ready(); err == nil {
		t.Error("ready after a drain")
	}

	after := open(t, broker.Options{Memory: memory})
	report := after.Report()
	if report.Topics != 1 || report.PartitionsAssigned != 3 || report.PartitionsRecovering != 3 || report.PartitionsLed != 0 {
		t.Errorf("before it runs: %+v", report)
	}
	if err := after.Ready(); err == nil || !strings.Contains(err.Error(), "7 to go") {
		t.Errorf("before it runs: %v", err)
	}
	serve(t, after)
	awaitReady(t, after)
	if report := after.Report(); report.PartitionsLed != 3 || report.PartitionsRecovering != 0 || report.SlotsLed != slot.DefaultCount || report.Status != "ok" {
		t.Errorf("when it is ready: %+v", report)
	}
}

// A partition that cannot be taken over is reported, and does not hold the broker back.
func TestFailedPartitionIsReportedAndReady(t *testing.T) {
	t.Parallel()
	memory := vfs.NewMem(16 << 20)
	before := open(t, broker.Options{Memory: memory})
	stop := serve(t, before)
	if err := before.CreateTopic(within(t), "orders", 2, nil); err != nil {
		t.Fatal(err)
	}
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	var broken atomic.Bool
	broken.Store(true)
	after := open(t, broker.Options{Memory: memory, WrapFS: func(fs vfs.FS) vfs.FS {
		return faultfs.NewFault(fs, func(op vfs.Op) error {
			if broken.Load() && op.Kind == vfs.OpMkdir && strings.HasSuffix(op.Path, "/1") {
				return errBroken
			}
			return nil
		})
	}})
	serve(t, after)
	awaitReady(t, after)
	report := after.Report()
	if report.Status != "degraded" || report.PartitionsLed != 1 || report.SlotsLed != slot.DefaultCount-1 || len(report.PartitionsFailed) != 2 {
		t.Fatalf("%+v", report)
	}
	for i, partition := range []string{"orders-1", "coordinator-1"} {
		if failed := report.PartitionsFailed[i]; failed.Partition != partition || !strings.Contains(failed.Reason, errBroken.Error()) {
			t.Errorf("%+v", failed)
		}
	}
	broken.Store(false)
	testwait.Eventually(t, waitTimeout, func() error {
		if after.Report().Status != "ok" {
			return fmt.Errorf("not tried again: %+v", after.Report())
		}
		return nil
	})
}

// A version that can open nothing must not follow on one that could: the upgrade stops at the first
// broker.
func TestBrokerThatOpensNothingIsNotReady(t *testing.T) {
	memory := vfs.NewMem(16 << 20)
	before := open(t, broker.Options{Memory: memory})
	if err := serve(t, before)(); err != nil {
		t.Fatal(err)
	}
	after := open(t, broker.Options{Memory: memory, WrapFS: func(fs vfs.FS) vfs.FS {
		return faultfs.NewFault(fs, func(op vfs.Op) error {
			if op.Kind == vfs.OpMkdir && unicode.IsDigit(rune(op.Path[len(op.Path)-1])) { // the claim of a partition or slot
				return errBroken
			}
			return nil
		})
	}})
	serve(t, after)
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(10 * time.Millisecond) {
		err := after.Ready()
		if err != nil && strings.Contains(err.Error(), errBroken.Error()) {
			return
		}
		if err == nil || time.Now().After(deadline) {
			t.Fatalf("ready: %v", err)
		}
	}
}

// A slot whose records were written by later software is led, but no client is served from it: the
// report says so and why.
func TestSlotThatCannotBeReplayedIsReported(t *testing.T) {
	memory := vfs.NewMem(16 << 20)
	before := open(t, broker.Options{Memory: memory})
	stop := serve(t, before)
	awaitReady(t, before)
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	appendToSlot(t, memory, slot.Record{Key: slot.GroupKey("g"), Value: []byte(`{"version":2}`)})
	after := open(t, broker.Options{Memory: memory})
	serve(t, after)
	testwait.Eventually(t, waitTimeout, func() error {
		if len(after.Report().Problems) == 0 {
			return fmt.Errorf("nothing is told: %+v", after.Report())
		}
		return nil
	})
	report := after.Report()
	if reported := report.Problems[0]; report.Status != "degraded" || !strings.Contains(reported, fmt.Sprintf("coordinator partition %d", slot.Of("g", slot.DefaultCount))) || !strings.Contains(reported, "group record has version 2") {
		t.Errorf("%s: %q", report.Status, report.Problems)
	}
}

// appendToSlot appends a record to its slot in the directory of a broker that has ended.
func appendToSlot(t *testing.T, memory vfs.FS, record slot.Record) {
	t.Helper()
	engine, err := storage.NewEngine(storage.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	dir, err := memory.OpenDir("__cluster/__coordinator/" + slot.DirName(slot.Of(record.Key.ID, slot.DefaultCount)))
	if err != nil {
		t.Fatal(err)
	}
	partition, err := engine.Take(t.Context(), dir, storage.TakeOptions{Label: "slot", Config: slot.Config()})
	if err != nil {
		t.Fatal(err)
	}
	s, err := slot.Open(t.Context(), partition, func(slot.Record, int64) error { return nil }, slot.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s.Lock()
	pending, err := s.Append(record)
	s.Unlock()
	s.Close()
	if err := errors.Join(err, pending.Wait(t.Context()), partition.Handover(t.Context())); err != nil {
		t.Fatal(err)
	}
}

func awaitReady(t *testing.T, b *broker.Broker) {
	t.Helper()
	testwait.Eventually(t, waitTimeout, b.Ready)
}
