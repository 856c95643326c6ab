package damage

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// repairAfterAKill lets a broker find the damage of a cell, kills it, and repairs what it had reported.
func (m *matrix) repairAfterAKill(t *testing.T, c cell, damaged image) {
	defer time.Sleep(time.Minute)
	time.Sleep(time.Until(m.ended))
	on := damaged.inMemory(t)
	r, err := start(on, &warnings{})
	if err != nil {
		return // the refusal is the finding, and each start repeats it
	}
	r.read()
	found := r.damagedPartitions()
	killed := capture(t, on)
	_ = r.stop() // on damaged volumes it may fail
	if len(found) == 0 {
		return
	}
	for topic, offset := range repairAll(t, killed, found) {
		if unused, _ := strconv.ParseInt(m.sound[c.stop]["next offset of "+topic].value, 10, 64); offset < unused {
			t.Errorf("%s: after the repair, %s continues at offset %d instead of %d", c.path, topic, offset, unused)
		}
	}
}

// damagedPartitions lists the coordinator's first, which is the order of repairs.
func (r *running) damagedPartitions() (found []adminapi.RepairRequest) {
	time.Sleep(40 * time.Second) // a lost directory counts only after several takeovers
	for _, d := range r.broker.Report().PartitionsDamaged {
		found = append(found, adminapi.RepairRequest{Topic: d.Topic, Partition: d.Partition})
	}
	slices.SortFunc(found, func(a, b adminapi.RepairRequest) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return found
}

// repairAll starts a broker that must report each of the partitions, and repairs them. It returns the
// offset of the next record of each topic.
func repairAll(t *testing.T, killed image, found []adminapi.RepairRequest) map[string]int64 {
	r, err := start(killed.inMemory(t), &warnings{})
	must.Succeed(t, err)
	defer r.stop()
	if again := r.damagedPartitions(); !slices.Equal(again, found) {
		t.Fatalf("before the kill, %v were damaged, and after it %v", found, again)
	}
	next := map[string]int64{}
	for _, request := range found {
		if report, err := r.repair(request); err != nil || !report.Done {
			t.Fatalf("repair of %v: %+v, %v", request, report, err)
		}
		if slices.Contains(topics, request.Topic) {
			next[request.Topic], err = r.produce(request.Topic, &producer{id: -1, epoch: -1, sequence: -1}, "new", 10)
			must.Succeed(t, err)
		}
	}
	return next
}

// The kill comes before the broker has stored the log's end in the cluster directory.
func TestFindingOfADryRunOutlastsAKill(t *testing.T) {
	harness.NeedKaas(t)
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute)
		on := image{}.inMemory(t)
		r, err := start(on, &warnings{})
		must.Succeed(t, err)
		w := &workload{running: r, history: &history{}, t: t}
		w.createTopic(orders, nil)
		time.Sleep(lastSecond)
		_, last := w.write(orders, 3, directSize)
		at, name := path.Split(capture(t, on).matching(`data/orders/.*\.log`)[0])
		dir, err := on[dataVolume].OpenDir(path.Clean(strings.TrimPrefix(at, "data/")))
		must.Succeed(t, err)
		file, err := dir.OpenWrite(name)
		must.Succeed(t, err)
		must.Succeed(t, file.(vfs.Extender).Truncate(2*directSize))
		request := adminapi.RepairRequest{Topic: orders}
		if plan, err := r.repair(adminapi.RepairRequest{Topic: orders, DryRun: true}); err != nil || len(plan.Lost) != 1 {
			t.Errorf("dry run: %+v, %v", plan, err)
		}
		killed := capture(t, on)
		must.Succeed(t, r.stop())
		if next := repairAll(t, killed, []adminapi.RepairRequest{request})[orders]; next <= last {
			t.Errorf("offset %d is used again", next)
		}
	})
}
