package broker_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// slotOf returns the coordinator partition of a transactional id.
func (p payment) slotOf(id string) int32 {
	return int32(slot.Of(id, p.coordinator.parts.Stores.Slots.Count()))
}

// loseInSlot damages each batch with a text, and restarts the coordinator. It returns the broker that
// has the slot then.
func (p payment) loseInSlot(text string) (owner *node) {
	p.eachPath(fmt.Sprintf(`__coordinator/%d/.*\.log$`, p.slotOf("payments")), func(dir vfs.Dir, e vfs.Entry) {
		data, err := vfs.ReadFile(dir, e.Name, 1<<20)
		must.Succeed(p.t, err)
		file, err := dir.OpenWrite(e.Name)
		must.Succeed(p.t, err)
		_, err = file.WriteAt(bytes.ReplaceAll(data, []byte(text), []byte(strings.ToUpper(text))), 0)
		must.Succeed(p.t, errors.Join(err, file.Sync(), file.Close()))
	})
	must.Succeed(p.t, p.coordinator.process.Stop())
	restarted := p.startAgain(p.coordinator)
	time.Sleep(20 * time.Second)
	assigned := restarted.parts.Cluster.Assignment().Slots[p.slotOf("payments")].Assigned
	for _, n := range without(p.nodes, p.coordinator) {
		if n.id() == assigned {
			owner = n
		}
	}
	return owner
}

// blockedPartitions counts the partitions of orders that have an open transaction.
func (p payment) blockedPartitions(at *node) (count int) {
	client := p.client(at)
	defer client.Close()
	described, err := kadm.NewClient(client).DescribeProducers(p.t.Context(), kadm.TopicsSet{"orders": nil})
	must.Succeed(p.t, err)
	for _, producer := range described.SortedProducers() {
		if producer.CurrentTxnStartOffset >= 0 {
			count++
		}
	}
	return count
}

// interruptedRepairs repair the slot, and end before the sweep.
func interruptedRepairs() map[string]func(p payment, owner *node) {
	repair := func(p payment, owner *node) {
		_, err := owner.parts.Partitions.Repair(p.t.Context(), assignment.SlotKey(p.slotOf("payments")), false)
		must.Succeed(p.t, err)
	}
	return map[string]func(payment, *node){
		"the command is cut off": func(p payment, owner *node) {
			savesBytes := func(op vfs.Op) bool { return strings.Contains(op.Name, "saved") }
			p.block(20*time.Second, savesBytes, owner)
			client := p.client(owner)
			defer client.Close()
			ctx, cancel := context.WithTimeout(p.t.Context(), 5*time.Second)
			defer cancel()
			result := admin.New(client, time.Hour).RepairPartition(ctx, declare.CoordinatorTopic, p.slotOf("payments"), false)
			if !strings.Contains(result.Partitions[0].Error, "stopped waiting") {
				p.t.Errorf("the command was not cut off: %+v", result)
			}
		},
		"the broker dies": func(p payment, owner *node) {
			repair(p, owner)
			owner.process.Kill()
		},
		"the partitions are offline for a while": func(p payment, owner *node) {
			inOrders := func(op vfs.Op) bool { return strings.Contains(op.Path, "orders") }
			p.block(40*time.Second, inOrders, without(without(p.nodes, p.coordinator), owner)...)
			repair(p, owner)
			owner.process.Kill()
		},
	}
}

func TestBrokersEndTheTransactionsThatACoordinatorHasLost(t *testing.T) {
	for loss, text := range map[string]string{"its partitions": `"partitions"`, "its id": "payments"} {
		for name, repair := range interruptedRepairs() {
			t.Run(loss+", and "+name, func(t *testing.T) {
				playPayment(t, func(p payment) {
					owner := p.loseInSlot(text)
					survivor := without(without(p.nodes, p.coordinator), owner)[0]
					if n := p.blockedPartitions(survivor); n != testPartitions {
						p.t.Fatalf("before the repair, %d partitions have an open transaction", n)
					}
					repair(p, owner)
					time.Sleep(90 * time.Second)
					if n := p.blockedPartitions(survivor); n != 0 {
						p.t.Errorf("%d partitions still have an open transaction", n)
					}
				})
			})
		}
	}
}

func TestSweepSparesTheTransactionsOfOtherCoordinators(t *testing.T) {
	playPayment(t, func(p payment) {
		owner := p.loseInSlot("payments")
		id := "other"
		for p.slotOf(id) == p.slotOf("payments") {
			id += "x"
		}
		other := p.transactional(id)
		defer other.Close()
		p.begin(other, "kept")
		client := p.client(owner)
		defer client.Close()
		result := admin.New(client, time.Hour).RepairPartition(p.t.Context(), declare.CoordinatorTopic, p.slotOf("payments"), false)
		if len(result.Hanging) != testPartitions || result.Partitions[0].SweepError != "" {
			p.t.Errorf("%+v", result)
		}
		time.Sleep(20 * time.Second)
		must.Succeed(p.t, other.EndTransaction(p.t.Context(), true))
		if values := p.readCommitted(); len(values) != 1 || values[0] != "kept" {
			p.t.Errorf("read_committed gets %q", values)
		}
	})
}
