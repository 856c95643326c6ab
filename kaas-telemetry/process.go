package telemetry

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strconv"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/resource"
)

// serviceName is what the brokers of a cluster without a name are called.
const serviceName = "kaas"

// Process tells one broker from others, as attributes of the resource that metrics and traces
// belong to. Empty fields are left out.
type Process struct {
	// Version is the program's; OTEL_SERVICE_VERSION wins over it.
	Version string
	// Cluster is the name that people call the cluster by, which OTEL_SERVICE_NAME wins over, and
	// BrokerID the broker's number in it.
	Cluster  string
	BrokerID int32
	// Pod and Namespace are where it runs on Kubernetes.
	Pod, Namespace string
	// Component names a program that is no broker, such as "operator". It is appended to the
	// service's name, and BrokerID is ignored.
	Component string
}

// resource has the names of OpenTelemetry's conventions. Prometheus makes the labels job of
// service.namespace and service.name, and instance of service.instance.id.
func (p Process) resource(ctx context.Context) (*resource.Resource, error) {
	service := cmp.Or(p.Cluster, serviceName)
	attributes := []attribute.KeyValue{attribute.String("service.instance.id", p.instance())}
	if p.Component == "" {
		attributes = append(attributes, attribute.Int("kaas.broker.id", int(p.BrokerID)))
	} else {
		service += "-" + p.Component
	}
	for key, value := range map[string]string{
		"service.name":       service,
		"service.version":    cmp.Or(os.Getenv("OTEL_SERVICE_VERSION"), p.Version),
		"service.namespace":  p.Namespace,
		"kaas.cluster.name":  p.Cluster,
		"k8s.pod.name":       p.Pod,
		"k8s.namespace.name": p.Namespace,
	} {
		if value != "" {
			attributes = append(attributes, attribute.String(key, value))
		}
	}
	made, err := resource.New(ctx, resource.WithTelemetrySDK(), resource.WithAttributes(attributes...), resource.WithFromEnv())
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	return made, nil
}

// instance is unique among brokers that report to one place.
func (p Process) instance() string {
	if p.Pod != "" {
		return p.Pod
	}
	broker := cmp.Or(p.Component, strconv.Itoa(int(p.BrokerID)))
	if host, err := os.Hostname(); err == nil {
		return host + "/" + broker
	}
	return broker
}
