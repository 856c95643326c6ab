package simulation

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

const (
	repairer      = 97 // the operator's machine
	repairTimeout = 10 * time.Second
	healthPeriod  = 500 * time.Millisecond
	// unknownEndJump is how far a repair moves the end of a log that may have lost later records.
	unknownEndJump = 1_000_000_000
)

// operator judges reports of damage, and repairs the partitions that /healthz names. It never
// searches for damage itself: a partition that no broker reports must be intact.
type operator struct {
	cluster *Cluster
	damaged chan struct{} // closed once hit is set
	hit     *target
	stop    chan struct{}
	running sync.WaitGroup

	mu sync.Mutex
	// lost has an entry for each partition whose repair was requested: the offsets that it names.
	lost    map[partitionName][]gap
	repairs int
	// creations counts how often a topic of each name was created. A slow repair's report can arrive
	// after the next creation, and then describes a topic that no longer exists.
	creations map[string]int
}

// gap is offsets that a repair has named as lost.
type gap struct {
	storage.OffsetRange
	logEnd int64 // after that repair
}

func newOperator(c *Cluster) *operator {
	return &operator{
		cluster: c, damaged: make(chan struct{}), stop: make(chan struct{}),
		lost: map[partitionName][]gap{}, creations: map[string]int{},
	}
}

// expect tells the operator of the run's one damage.
func (o *operator) expect(hit *target) {
	o.hit = hit
	close(o.damaged)
	o.running.Go(func() {
		for {
			select {
			case <-o.stop:
				return
			case <-time.After(healthPeriod):
			}
			for _, p := range o.cluster.Processes() {
				for _, name := range o.checkHealth(p) {
					o.repair(p, name)
				}
			}
		}
	})
}

func (o *operator) end() {
	close(o.stop)
	o.running.Wait()
}

// injected returns the run's damage, or nil while there is none.
func (o *operator) injected() *target {
	select {
	case <-o.damaged:
		return o.hit
	default:
		return nil
	}
}

// checkHealth returns the partitions that a process rightly reports as damaged.
func (o *operator) checkHealth(p *process) (names []partitionName) {
	b := p.Broker()
	if b == nil || !p.Lives() {
		return nil
	}
	for _, d := range b.Report().PartitionsDamaged {
		name, hit := partitionName{d.Topic, d.Partition}, o.injected()
		if hit == nil || d.Topic == declare.CoordinatorTopic || !hit.inJournal() && hit.partition != name {
			o.cluster.t.Errorf("broker %s reports damage that was not injected: %s", p.Name, d.Reason)
			continue
		}
		names = append(names, name)
	}
	return names
}

// damageWatch is the log of one process. A line that names damage before there is any fails the run.
// It needs the debug level, at which failed takeovers are logged.
type damageWatch struct {
	cluster *Cluster
	process *process
}

var damageWords = [][]byte{[]byte("corrupt"), []byte("damaged"), []byte(storage.ErrNoManifest.Error())}

func (w damageWatch) Write(line []byte) (int, error) {
	c := w.cluster
	names := slices.ContainsFunc(damageWords, func(word []byte) bool { return bytes.Contains(line, word) })
	if names && c.operator.injected() == nil && !w.process.Killed() {
		c.t.Errorf("%s broker %s logs damage that was not injected: %s", c.Now(), w.process.Name, line)
	}
	return c.Output().Write(line)
}

// repair follows the runbook: a dry run, then the repair. If the response to the repair is lost, the
// dry run is all that an operator knows.
func (o *operator) repair(p *process, name partitionName) {
	c := o.cluster
	client, err := kgo.NewClient(kgo.SeedBrokers(p.Address()), kgo.Dialer(c.Client(repairer)))
	if err != nil {
		c.t.Errorf("no client for repairs: %v", err)
		return
	}
	defer client.Close()
	o.mu.Lock()
	earlier, creation := o.lost[name], o.creations[name.topic]
	o.mu.Unlock()
	for _, dryRun := range []bool{true, false} {
		report, err := requestRepair(client.SeedBrokers()[0], adminapi.RepairRequest{Topic: name.topic, Partition: name.index, DryRun: dryRun})
		c.Notef("repair of %v by %s, dry run %t: %+v, %v", name, p.Name, dryRun, report.Repair, err)
		if err != nil {
			return
		}
		lost := slices.Clone(earlier)
		for _, offsets := range report.Lost {
			lost = append(lost, gap{offsets, report.NextOffset})
		}
		if end := report.NextOffset - 1; report.EndUnknown { // the repair's empty batch has that offset
			lost = append(lost, gap{storage.OffsetRange{First: end - unknownEndJump, Last: end - 1}, report.NextOffset})
		}
		if !o.record(name, creation, lost, report.Done) {
			return
		}
	}
}

// record stores what a repair has named as lost. It returns false, and stores nothing, if the topic
// was created again after the repair began.
func (o *operator) record(name partitionName, creation int, lost []gap, done bool) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.creations[name.topic] != creation {
		return false
	}
	o.lost[name] = lost
	if done {
		o.repairs++
	}
	return true
}

func requestRepair(broker kmsg.Requestor, r adminapi.RepairRequest) (adminapi.RepairReport, error) {
	ctx, cancel := context.WithTimeout(context.Background(), repairTimeout)
	defer cancel()
	answer, err := route.Call(ctx, broker, adminapi.OpRepairPartition, r)
	return answer.Report, err
}

// losses returns the offsets that repairs of a partition have named, and whether it had any repair.
func (o *operator) losses(name partitionName) (lost []gap, repaired bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	lost, repaired = o.lost[name]
	return lost, repaired
}
