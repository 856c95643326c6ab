package v1alpha1

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/runtime"
)

// DeepCopy returns a cluster that shares nothing with this one; nil for nil.
func (c *KafkaCluster) DeepCopy() *KafkaCluster {
	if c == nil {
		return nil
	}
	out := new(KafkaCluster)
	c.DeepCopyInto(out)
	return out
}

// DeepCopyInto makes out a copy that shares nothing with this cluster.
func (c *KafkaCluster) DeepCopyInto(out *KafkaCluster) {
	*out = *c
	c.ObjectMeta.DeepCopyInto(&out.ObjectMeta)
	out.Spec.PodSelector = maps.Clone(c.Spec.PodSelector)
	out.Spec.Listeners = copyEach(c.Spec.Listeners, Listener.deepCopy)
	out.Status.Conditions = copyConditions(c.Status.Conditions)
	out.Status.Listeners = copyEach(c.Status.Listeners, ListenerStatus.deepCopy)
	out.Status.ReadyBrokers = copyPointer(c.Status.ReadyBrokers)
	out.Status.LeaderlessPartitions = copyPointer(c.Status.LeaderlessPartitions)
	out.Status.DeletedTopics = copyEach(c.Status.DeletedTopics, func(t DeletedTopic) DeletedTopic {
		t.SizeBytes = copyPointer(t.SizeBytes)
		return t
	})
}

// DeepCopyObject is DeepCopy for runtime.Object.
func (c *KafkaCluster) DeepCopyObject() runtime.Object { return objectOrNil(c.DeepCopy()) }

// DeepCopy returns a list that shares nothing with this one; nil for nil.
func (l *KafkaClusterList) DeepCopy() *KafkaClusterList {
	if l == nil {
		return nil
	}
	out := new(KafkaClusterList)
	l.DeepCopyInto(out)
	return out
}

// DeepCopyInto makes out a copy that shares nothing with this list.
func (l *KafkaClusterList) DeepCopyInto(out *KafkaClusterList) {
	*out = *l
	l.ListMeta.DeepCopyInto(&out.ListMeta)
	out.Items = slices.Clone(l.Items)
	for i := range l.Items {
		l.Items[i].DeepCopyInto(&out.Items[i])
	}
}

// DeepCopyObject is DeepCopy for runtime.Object.
func (l *KafkaClusterList) DeepCopyObject() runtime.Object { return objectOrNil(l.DeepCopy()) }

func (l Listener) deepCopy() Listener {
	l.Authentication = copyPointer(l.Authentication)
	c := &l.Configuration
	c.BrokerCertChainAndKey = copyPointer(c.BrokerCertChainAndKey)
	c.IssuerRef = copyPointer(c.IssuerRef)
	c.Bootstrap.EndpointConfiguration = copyEndpoint(c.Bootstrap.EndpointConfiguration)
	c.Bootstrap.AlternativeNames = slices.Clone(c.Bootstrap.AlternativeNames)
	c.Brokers = copyEach(c.Brokers, func(b BrokerConfiguration) BrokerConfiguration {
		b.EndpointConfiguration = copyEndpoint(b.EndpointConfiguration)
		return b
	})
	c.PerBrokerAnnotationsTemplate = maps.Clone(c.PerBrokerAnnotationsTemplate)
	c.PerBrokerLabelsTemplate = maps.Clone(c.PerBrokerLabelsTemplate)
	c.ParentRefs = slices.Clone(c.ParentRefs)
	c.LoadBalancerSourceRanges = slices.Clone(c.LoadBalancerSourceRanges)
	c.AllocateLoadBalancerNodePorts = copyPointer(c.AllocateLoadBalancerNodePorts)
	c.CreateBootstrapService = copyPointer(c.CreateBootstrapService)
	c.IPFamilies = slices.Clone(c.IPFamilies)
	return l
}

func (s ListenerStatus) deepCopy() ListenerStatus {
	s.Addresses = slices.Clone(s.Addresses)
	s.Brokers = slices.Clone(s.Brokers)
	s.Certificates = slices.Clone(s.Certificates)
	return s
}

func copyEndpoint(e EndpointConfiguration) EndpointConfiguration {
	e.Annotations, e.Labels = maps.Clone(e.Annotations), maps.Clone(e.Labels)
	return e
}

func copyEach[T any](values []T, deepCopy func(T) T) []T {
	out := slices.Clone(values)
	for i, value := range values {
		out[i] = deepCopy(value)
	}
	return out
}
