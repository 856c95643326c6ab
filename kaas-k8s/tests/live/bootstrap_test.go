package live

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// watchBootstrapEndpoints fails the test if the bootstrap Service has no ready endpoint at some time
// before end is called.
func (n *namespace) watchBootstrapEndpoints() (end func()) {
	n.t.Helper()
	hasEndpoint := func() (bool, error) {
		ready, err := n.tryKubectl("get", "endpointslices", "--selector", "kubernetes.io/service-name=kaas-bootstrap",
			"-o", "jsonpath={.items[*].endpoints[*].conditions.ready}")
		return strings.Contains(ready, "true"), err
	}
	n.eventually("the bootstrap Service has an endpoint", func() bool {
		has, err := hasEndpoint()
		return has && err == nil
	})
	ctx, cancel := context.WithCancel(n.t.Context())
	var watching sync.WaitGroup
	watching.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			if has, err := hasEndpoint(); err == nil && !has {
				n.t.Errorf("at %s, the bootstrap Service has no ready endpoint", time.Now().Format(time.TimeOnly))
				return
			}
		}
	})
	end = func() {
		cancel()
		watching.Wait()
	}
	n.t.Cleanup(end)
	return end
}

const wideTopic = `
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wide}
spec: {partitions: %d}
`

// createWideTopic makes all brokers open partitions at once.
func (n *namespace) createWideTopic() {
	n.t.Helper()
	partitions := 90 // other tests share the processors
	if testtier.Long() {
		partitions = 900
	}
	n.apply(fmt.Sprintf(wideTopic, partitions))
	n.ready("wide")
}
