package api

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// configResource is what configuration belongs to.
type configResource struct {
	kind kmsg.ConfigResourceType
	name string
}

// mayConfig returns the error for a client that may not do operation on the resource's
// configuration. Everything but topics and groups belongs to the cluster.
func (h *Handlers) mayConfig(conn *protocol.Conn, operation auth.Operation, resource configResource) error {
	switch {
	case resource.kind == kmsg.ConfigResourceTypeGroupConfig:
		return h.mayGroup(conn, operation, resource.name)
	case resource.kind == kmsg.ConfigResourceTypeTopic && !h.mayTopic(conn, operation, resource.name):
		return kerr.TopicAuthorizationFailed
	case resource.kind != kmsg.ConfigResourceTypeTopic && !h.mayCluster(conn, operation):
		return kerr.ClusterAuthorizationFailed
	}
	return nil
}

// checkResource judges the resource's type and name. The empty name of a broker stands for the
// defaults of all brokers.
func (h *Handlers) checkResource(resource configResource) error {
	switch resource.kind {
	case kmsg.ConfigResourceTypeTopic:
		if err := catalog.ValidateName(resource.name); err != nil && kafkaError(err) == kerr.InvalidTopicException {
			return err
		}
		return nil
	case kmsg.ConfigResourceTypeBroker:
		if resource.name == policy.AllBrokers {
			return nil
		}
		return h.checkBrokerName(resource.name)
	case kmsg.ConfigResourceTypeBrokerLogger:
		id, err := brokerID(resource.name)
		if err == nil && id != h.Broker.NodeID {
			err = h.notThisBroker(id)
		}
		return err
	case kmsg.ConfigResourceTypeClientMetrics:
		if resource.name == "" {
			return refuse(kerr.InvalidRequest, "a client metrics subscription needs a name")
		}
		return nil
	case kmsg.ConfigResourceTypeGroupConfig:
		if resource.name == "" {
			return refuse(kerr.InvalidRequest, "the group id must not be empty: the defaults of groups are broker settings")
		}
		return nil
	default:
		return refuse(kerr.InvalidRequest, "unknown resource type %d", int8(resource.kind))
	}
}

// checkBrokerName accepts the id of any broker of the cluster.
func (h *Handlers) checkBrokerName(name string) error {
	id, err := brokerID(name)
	if err != nil || id == h.Broker.NodeID {
		return err
	}
	if !slices.ContainsFunc(h.Cluster.Brokers(), func(b Broker) bool { return b.NodeID == id }) {
		return h.notThisBroker(id)
	}
	return nil
}

func (h *Handlers) notThisBroker(id int32) error {
	return refuse(kerr.InvalidRequest, "this is broker %d, the request is for broker %d", h.Broker.NodeID, id)
}

// brokerID reads the name of a broker's resource.
func brokerID(name string) (int32, error) {
	id, err := strconv.ParseInt(name, 10, 32)
	if err != nil {
		return NoBroker, refuse(kerr.InvalidRequest, "the broker id has to be a number, not %q", name)
	}
	return int32(id), nil
}

// settingsKey is what a broker's settings are kept under: one number may be written in several ways.
func settingsKey(name string) string {
	id, err := brokerID(name)
	if err != nil {
		return policy.AllBrokers
	}
	return strconv.Itoa(int(id))
}

// values are the settings of this broker as they apply now. They are read once for each policy.
func (h *Handlers) values() config.Values {
	decided := h.Policies.Current()
	if last := h.latest.Load(); last != nil && last.policy == decided {
		return last.values
	}
	next := &policyValues{decided, valuesUnder(h.Config.Values, decided, h.Broker.NodeID)}
	h.latest.Store(next)
	return next.values
}

// policyValues are the settings of this broker under one policy.
type policyValues struct {
	policy *policy.Policy
	values config.Values
}

func valuesUnder(started config.Values, decided *policy.Policy, node int32) config.Values {
	return started.Under(decided.Settings[strconv.Itoa(int(node))], decided.Settings[policy.AllBrokers])
}
