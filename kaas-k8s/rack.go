package k8s

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

// rackTimeout is how long the start waits for the node. A rack is only a hint for clients, so a
// broker starts without it rather than depend on the API server.
const rackTimeout = 10 * time.Second

// withRack adds broker.rack to the variables. After an error they are as they were.
func (p *Pod) withRack(environ []string) ([]string, error) {
	access, err := rest.InClusterConfig()
	if err != nil {
		return environ, fmt.Errorf("find the API server: %w", err)
	}
	api, err := newClient(access)
	if err != nil {
		return environ, err
	}
	variable, err := rackVariable(context.Background(), api, p.self.NodeName, p.self.RackLabel)
	if err != nil {
		return environ, err
	}
	return append(environ, variable), nil
}

// rackVariable returns the variable that sets broker.rack to a label of a node.
func rackVariable(ctx context.Context, api client.Reader, nodeName, label string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, rackTimeout)
	defer cancel()
	node := &corev1.Node{}
	for {
		attempt, cancel := context.WithTimeout(ctx, rackTimeout/2) // leaves time for a retry
		err := api.Get(attempt, client.ObjectKey{Name: nodeName}, node)
		cancel()
		if err == nil {
			break
		}
		if !resources.Sleep(ctx, time.Second) {
			return "", fmt.Errorf("read node %s: %w", nodeName, err)
		}
	}
	if node.Labels[label] == "" {
		return "", fmt.Errorf("node %s has no label %s", nodeName, label)
	}
	return "KAAS_BROKER_RACK=" + node.Labels[label], nil
}
