package cluster

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
)

const conditionStopped = "Stopped"

// Reasons of the condition Ready. docs/kubernetes/operator.md and listeners.md explain each.
const (
	reasonReady              = "ListenersReady"
	reasonStopped            = "Stopped"
	reasonStarting           = "BrokersStarting"
	reasonNoBrokerReady      = "NoBrokerReady"
	reasonLeaderless         = "PartitionsWithoutLeader"
	reasonDependencyMissing  = "DependencyMissing"
	reasonAddressPending     = "AddressPending"
	reasonCertificatePending = "CertificatePending"
	reasonCertificateExpired = "CertificateExpired"
	reasonRouteNotAccepted   = "RouteNotAccepted"
	reasonServiceMissing     = "ServiceMissing"
	reasonNameConflict       = "NameConflict"
	reasonFieldsLost         = "FieldsLost"
	reasonFailed             = "ReconcileFailed"
)

// shownPerReason keeps many brokers with the same problem from hiding another one.
const shownPerReason = 2

// problem is one reason why the cluster is not ready, or is blocked.
type problem struct{ reason, message string }

func (p *pass) problemf(reason, format string, args ...any) {
	if found := (problem{reason, fmt.Sprintf(format, args...)}); !slices.Contains(p.problems, found) {
		p.problems = append(p.problems, found)
	}
}

// summarize returns the cluster's one condition, and removes the other from its status. A cluster
// with zero brokers has Stopped in place of Ready: helm --wait and Flux would wait forever on a
// Ready that is False, and True would be a lie.
func summarize(c *v1alpha1.KafkaCluster, problems []problem) metav1.Condition {
	if c.Spec.Replicas > 0 {
		meta.RemoveStatusCondition(&c.Status.Conditions, conditionStopped)
		return ready(problems)
	}
	meta.RemoveStatusCondition(&c.Status.Conditions, v1alpha1.ConditionReady)
	// No controller is left to remove what it reported while the brokers stopped.
	for _, kind := range []string{"BrokerFenced", "PartitionsOffline", "CoordinatorOffline"} {
		meta.RemoveStatusCondition(&c.Status.Conditions, kind)
	}
	return condition.True(conditionStopped, reasonStopped, ready(problems).Message)
}

// ready has the reason of the first problem.
func ready(problems []problem) metav1.Condition {
	if len(problems) == 0 {
		return condition.True(v1alpha1.ConditionReady, reasonReady, "brokers serve, and all listeners are set up")
	}
	return condition.False(v1alpha1.ConditionReady, problems[0].reason, describeProblems(problems))
}

func describeProblems(problems []problem) string {
	var messages []string
	count := map[string]int{}
	for _, p := range problems {
		count[p.reason]++
		if count[p.reason] <= shownPerReason {
			messages = append(messages, fmt.Sprintf("%.1000s", p.message))
		}
	}
	if more := len(problems) - len(messages); more > 0 {
		messages = append(messages, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(messages, " | ")
}

// listWarnings is status.warnings. A column of kubectl get cannot show several conditions itself.
func listWarnings(conditions []metav1.Condition) string {
	kinds := sets.New[string]()
	for _, c := range conditions {
		if c.Status == metav1.ConditionTrue {
			kinds.Insert(c.Type)
		}
	}
	kinds.Delete(v1alpha1.ConditionReady, conditionStopped)
	return strings.Join(sets.List(kinds), ",")
}

// listenerStatus lists the addresses that are known.
func listenerStatus(l *v1alpha1.Listener, all []*endpoint) v1alpha1.ListenerStatus {
	status := v1alpha1.ListenerStatus{Name: l.Name}
	var bootstrap *endpoint
	for _, e := range all {
		if e.isBootstrap() {
			bootstrap = e
		} else if known(e.address) {
			status.Brokers = append(status.Brokers, v1alpha1.BrokerAddress{Broker: e.Broker, ListenerAddress: e.address})
		}
	}
	var servers []string
	for _, a := range bootstrapAddresses(bootstrap, status.Brokers) {
		if known(a) && !slices.Contains(status.Addresses, a) {
			status.Addresses, servers = append(status.Addresses, a), append(servers, hostPort(a))
		}
	}
	status.BootstrapServers = strings.Join(servers, ",")
	return status
}

// bootstrapAddresses falls back on the brokers: on their addresses without a bootstrap endpoint,
// and on their hosts for a node port.
func bootstrapAddresses(bootstrap *endpoint, brokers []v1alpha1.BrokerAddress) []address {
	if bootstrap != nil && (bootstrap.address.Host != "" || bootstrap.listener.Type != v1alpha1.ListenerNodePort) {
		return []address{bootstrap.address}
	}
	all := make([]address, len(brokers))
	for i, broker := range brokers {
		all[i] = broker.ListenerAddress
		if bootstrap != nil {
			all[i].Port = bootstrap.address.Port
		}
	}
	return all
}

func lastStatus(c *v1alpha1.KafkaCluster, l *v1alpha1.Listener) v1alpha1.ListenerStatus {
	for _, status := range c.Status.Listeners {
		if status.Name == l.Name {
			return status
		}
	}
	return v1alpha1.ListenerStatus{Name: l.Name}
}

func known(a address) bool { return a.Host != "" && a.Port != 0 }

func hostPort(a address) string { return net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port))) }
