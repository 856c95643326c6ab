package live

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestMeddling does to resources what people and other controllers do to them, while clients use
// the topics.
func TestMeddling(t *testing.T) {
	testtier.Soak(t)
	n := newNamespace(t, "meddling")
	n.install(sharedStorage(), "broker.replicaCount=2", "broker.minReadySeconds=1")

	t.Run("a finalizer holds the resource of a topic that a client deletes", func(t *testing.T) {
		n := n.in(t)
		n.create("held", 1)
		former := n.ready("held")
		n.kubectl("patch", "kafkatopic", "held", "--type=merge", "-p", `{"metadata":{"finalizers":["example.com/hold"]}}`)
		n.drop("held")
		n.eventually("the resource is on its way out", func() bool { return n.get("kafkatopic/held", "{.metadata.deletionTimestamp}") != "" })
		n.create("held", 2)
		n.write("held", "new")
		n.strike(n.controller())
		n.write("held", "newer")
		n.allReady(2)
		n.kubectl("patch", "kafkatopic", "held", "--type=merge", "-p", `{"metadata":{"finalizers":null}}`)
		n.eventually("the new topic has a resource", func() bool {
			id := n.get("kafkatopic/held", "{.status.topicId}")
			return id != "" && id != former
		})
		if records := total(n.read("held")); records != 2 {
			t.Errorf("%d records of 2", records)
		}
	})

	t.Run("a client makes and deletes a topic while its resource is edited", func(t *testing.T) {
		n := n.in(t)
		stop, stopped := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(stopped)
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
					_, _ = n.tryKubectl("patch", "kafkatopic", "churn", "--type=merge", "-p", fmt.Sprintf(`{"spec":{"config":{"retention.ms":%d}}}`, 100_000_000+i))
				}
			}
		}()
		for i := range 60 {
			n.create("churn", 1)
			if i%20 == 10 {
				n.strike(n.controller())
			}
			n.drop("churn")
		}
		n.create("churn", 3)
		n.write("churn", "last")
		close(stop)
		<-stopped
		n.allReady(2)
		n.eventually("the resource is that of the last topic", func() bool { return n.get("kafkatopic/churn", "{.status.partitionCount}") == "3" })
		n.expect("churn", "last")
	})

	t.Run("a quota refuses the resources of topics that clients make", func(t *testing.T) {
		n := n.in(t)
		n.kubectl("create", "quota", "few", "--hard=count/kafkatopics.kaas.rs=5")
		const many = 100
		for i := range many {
			n.create("many-"+strconv.Itoa(i), 1)
		}
		n.write("many-99", "one")
		n.kubectl("delete", "quota", "few")
		n.eventually("all topics have resources", func() bool {
			for i := range many {
				if n.get("kafkatopic/many-"+strconv.Itoa(i), "{.status.topicId}") == "" {
					return false
				}
			}
			return true
		})
		n.expect("many-99", "one")
	})
}
