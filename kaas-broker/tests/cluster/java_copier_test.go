package cluster

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// javaCopier is a consume-transform-produce application of Java 4.3 with two instances. It uses the
// consumer protocol and the second transaction protocol (KIP-890). Its group has the name of the
// topic that it writes.
type javaCopier struct {
	faultRun *faultRun
	from, to string
	worker   *worker
	process  *harness.Process
}

func (l *faultRun) startJavaCopier(from, to string) *javaCopier {
	newAdministrator(l).create(to, partitions)
	c := &javaCopier{faultRun: l, from: from, to: to, worker: l.add("the Java application")}
	c.start()
	return c
}

func (c *javaCopier) start() {
	t := c.faultRun.t
	command := harness.Java(t, harness.Java43, "Copier", "from="+c.from, "to="+c.to, "instances=2",
		"bootstrap.servers="+c.faultRun.cluster.Bootstrap(), "group.id="+c.to, "group.protocol=consumer",
		"transaction.timeout.ms="+milliseconds(harness.ScaleTimeout(transactionTimeout)),
		"request.timeout.ms="+milliseconds(harness.ScaleTimeout(3*time.Second)),
		"reconnect.backoff.max.ms=200", "fetch.max.wait.ms=200")
	c.process = harness.Launch(t, command, func(line string) {
		var name string
		var records int64
		if _, err := fmt.Sscanf(line, "copied %s %d", &name, &records); err != nil {
			t.Logf("%s: %s", c.worker.name, line)
		}
		c.worker.progress.Add(records)
	})
}

func (c *javaCopier) restart() {
	c.process.Kill()
	c.start()
}

// judge checks that each record was copied exactly once, and with both new protocols.
func (c *javaCopier) judge() {
	t, bootstrap := c.faultRun.t, c.faultRun.cluster.Bootstrap()
	t.Helper()
	c.faultRun.judgeCopies(c.from, c.to)
	if described, err := c.faultRun.describeConsumerGroup(c.to); err != nil || len(described.Members) == 0 {
		t.Errorf("the application has no consumer group: %+v, %v", described, err)
	}
	for _, log := range readAll(t, bootstrap, c.to) {
		if err := checkEpochPerTransaction(log); err != nil {
			t.Error(err)
		}
	}
}

// checkEpochPerTransaction returns an error if two transactions in a partition share a producer
// epoch, as they do in the first protocol.
func checkEpochPerTransaction(log []*kgo.Record) error {
	written, ended := map[int64]int16{}, map[int64]int16{}
	for _, r := range log {
		if r.Attrs.IsControl() {
			if epoch, found := written[r.ProducerID]; found {
				ended[r.ProducerID] = epoch
			}
			continue
		}
		if epoch, found := ended[r.ProducerID]; found && r.ProducerEpoch <= epoch {
			return fmt.Errorf("partition %d offset %d has epoch %d after a transaction of epoch %d", r.Partition, r.Offset, r.ProducerEpoch, epoch)
		}
		written[r.ProducerID] = r.ProducerEpoch
	}
	return nil
}
