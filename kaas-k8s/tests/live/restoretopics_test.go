package live

import (
	"context"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestTopicReturnsFromABackup follows the manual for a deleted topic, while another one is written.
func TestTopicReturnsFromABackup(t *testing.T) {
	needRig(t, "keeps restic's repository in a folder of the node")
	if os.Getenv("KAAS_LIVE_RESTIC") == "" {
		t.Skip("the rig has no image of restic")
	}
	inParallel(t)
	n := newNamespace(t, "returning")
	page := n.openResticPage()
	page.enter("helm install kaas deploy/helm/kaas -n kafka --values values.yaml --wait")
	n.apply(onBulk("orders"))
	n.apply(onBulk("visits"))
	n.ready("visits")
	n.ready("orders")
	n.write("orders", "a", "b")
	n.consumeNext("orders")
	n.write("visits", "first")
	page.followThrough("kubectl delete")
	n.write("orders", "after the backup")
	n.kubectl("exec", "kaas-0", "--", "/kaas", "topics", "delete", "orders")
	n.kubectl("wait", "--for=delete", "kafkatopic/orders", "--timeout", waitTimeout.String())
	release := func() string {
		history, err := n.run("", "helm", "history", "kaas", "--namespace", n.name)
		if err != nil {
			t.Fatal(err)
		}
		const process = "{.metadata.uid}, restarted {.status.containerStatuses[0].restartCount} times\n"
		return history + n.get("pod/kaas-0", process) + n.get("pod/kaas-1", process)
	}
	before, stop := release(), n.keepWriting("visits")

	page.restoreTopics("latest")

	n.expect("visits", append([]string{"first"}, stop()...)...)
	n.expect("visits-old", "first")
	n.ready("orders")
	if next := n.consumeNext("orders"); next != "b" {
		t.Errorf("the group continues with %q", next)
	}
	n.write("orders", "c")
	n.expect("orders", "a", "b", "c")
	if after := release(); after != before {
		t.Errorf("the release has changed from\n%s\nto\n%s", before, after)
	}
}

// restoreTopics follows the manual, with another backup in the place of the latest.
func (p *resticPage) restoreTopics(backup string) {
	p.t.Helper()
	p.commands = slices.DeleteFunc(commandsOfPages(p.t, checkout(p.t), "../operate/restore-topic.md"), func(c command) bool {
		return !strings.Contains(c.text, "restore-topics")
	})
	p.commands[0].text = strings.Replace(p.commands[0].text, "--backup=latest", "--backup="+backup, 1)
	p.followThrough("kubectl delete")
}

// keepWriting fails the test at the first error, and stop returns the acknowledged values. The producer
// retries, because a busy machine can time out a connection or move a leader at any time. In virtual
// time, TestRestoreDoesNotInterruptAnotherTopic shows that a restore causes no retry.
func (n *namespace) keepWriting(topic string) (stop func() []string) {
	client := n.client(kgo.DefaultProduceTopic(topic), kgo.RecordDeliveryTimeout(waitTimeout))
	ctx, cancel := context.WithCancel(context.Background())
	var values []string
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer client.Close()
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			value := strconv.Itoa(len(values))
			if err := client.ProduceSync(n.t.Context(), kgo.StringRecord(value)).FirstErr(); err != nil {
				n.t.Errorf("write to %s: %v", topic, err)
				return
			}
			values = append(values, value)
		}
	}()
	stop = func() []string {
		cancel()
		<-ended
		return values
	}
	n.t.Cleanup(func() { stop() })
	return stop
}
