package resources

import "sigs.k8s.io/controller-runtime/pkg/client"

const (
	// ClusterLabel is the name of the release.
	ClusterLabel = "kaas.rs/cluster"
	// OriginLabel is on resources that no person wrote.
	OriginLabel = "kaas.rs/origin"
	originKaas  = "kaas"
)

// Label marks a resource that kaas is about to write for a cluster. The caller owns its labels.
func Label(o client.Object, cluster string) {
	labels := o.GetLabels()
	if labels == nil {
		labels = make(map[string]string)
	}
	labels[ClusterLabel], labels[OriginLabel] = cluster, originKaas
	o.SetLabels(labels)
}

// IsWritten reports whether kaas has written a resource, and no person.
func IsWritten(o client.Object) bool { return o.GetLabels()[OriginLabel] == originKaas }
