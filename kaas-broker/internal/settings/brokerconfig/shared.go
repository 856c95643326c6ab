package brokerconfig

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// SharedMethod returns another broker's result of Shared.
const SharedMethod peercall.Method[peercall.None, map[string]SharedValue] = "/kaas.status.v1/settings"

// SharedValue is one broker's value of a setting that must be the same on all brokers. Brokers of
// different releases exchange it as JSON, so the form of Effective must not change.
type SharedValue struct {
	// Effective is equal for equivalent values, such as 1 hour and 60 minutes.
	Effective string `json:"effective"`
	// Given is KEY=VALUE as the broker has it. It is empty for a private setting.
	Given string `json:"given,omitempty"`
}

const (
	protocolsKey      = "group.coordinator.rebalance.protocols"
	timestampAfterKey = "log.message.timestamp.after.max.ms"
)

// sharedKeys decide what a partition's leader, a coordinator or the active controller does. These
// roles move between brokers. Topic defaults and group settings are added to them.
var sharedKeys = []string{
	"auto.create.topics.enable", "default.replication.factor", "delete.topic.enable", "num.partitions",
	"log.cleaner.enable", "log.retention.check.interval.ms", "offset.metadata.max.bytes", "offsets.retention.minutes",
	"producer.id.expiration.ms", "transaction.max.timeout.ms", "transaction.partition.verification.enable",
	"transactional.id.expiration.ms", "kaas.balance.min.bytes.per.second", "kaas.leader.racks",
	"kaas.log.dirs", "kaas.remote.copy.max.age.ms", "kaas.replicas.same.rack", "kaas.storage.allow.unsafe",
	"kaas.storage.group.access", "kaas.topic.soft.delete.ms", "kaas.advertised.cluster.id", "kaas.remote.delete.delay.ms",
	"kaas.offsets.topic.enable", "errors.deadletterqueue.auto.create.topics.enable", "errors.deadletterqueue.topic.name.prefix",
	"kaas.fault.history.action",
}

// privateKeys must agree too. Their values are not shown, because /healthz has no authentication.
var privateKeys = []string{
	"allow.everyone.if.no.acl.found", "authorizer.class.name", "super.users", "ssl.client.auth", "ssl.principal.mapping.rules",
	"sasl.enabled.mechanisms", "sasl.oauthbearer.expected.audience", "sasl.oauthbearer.expected.issuer",
	"sasl.oauthbearer.sub.claim.name", "kaas.sasl.oauthbearer.principal.prefixes", "kaas.mirror.allowed.networks",
	"kaas.remote.storage.url",
}

// Shared returns the settings that must be the same on all brokers, by broker key.
func Shared(values config.Values) map[string]SharedValue {
	texts, names := topicconfig.Defaults(values), slices.Concat(sharedKeys, privateKeys)
	for _, key := range slices.Concat(config.Keys(), config.NewerKeys()) {
		if key.Served && strings.HasPrefix(key.Name, "group.") && key.Name != "group.share.max.share.sessions" {
			names = append(names, key.Name)
		}
	}
	for _, name := range names {
		value, _ := values.Lookup(name)
		texts[name] = value.Text()
	}
	shared := make(map[string]SharedValue, len(texts))
	for name, text := range texts {
		switch text = canonical(name, text); {
		case slices.Contains(privateKeys, name):
			digest := sha256.Sum256([]byte(text))
			shared[name] = SharedValue{Effective: hex.EncodeToString(digest[:])}
		default:
			shared[name] = SharedValue{Effective: text, Given: given(values, name, text)}
		}
	}
	if !values.Set(protocolsKey) {
		// v0.0.10 sends this for the default, so each rolling upgrade would report a difference otherwise.
		shared[protocolsKey] = SharedValue{Effective: "classic,consumer", Given: shared[protocolsKey].Given}
	}
	if !values.Set(timestampAfterKey) && shared[timestampAfterKey].Effective == "3600000" {
		// Likewise the default of v0.0.10.
		shared[timestampAfterKey] = SharedValue{Effective: strconv.FormatInt(math.MaxInt64, 10), Given: shared[timestampAfterKey].Given}
	}
	return shared
}

// canonical leaves out what has no effect on the cluster, such as the order of a set.
func canonical(name, text string) string {
	var members []string
	switch name {
	case "authorizer.class.name": // all classes are the same authorizer
		return strconv.FormatBool(text != "")
	case "kaas.log.dirs": // each broker has its own mount points
		for _, v := range config.VolumesTold(text) {
			if v.Path != "" {
				members = append(members, v.Name)
			}
		}
	case "super.users":
		for user := range strings.SplitSeq(text, ";") {
			members = append(members, strings.TrimSpace(user))
		}
	case "log.cleanup.policy", "kaas.leader.racks", "kaas.mirror.allowed.networks", protocolsKey,
		"sasl.enabled.mechanisms", "sasl.oauthbearer.expected.audience":
		members = strings.Split(text, ",")
	default:
		return text
	}
	slices.Sort(members)
	return strings.Join(slices.DeleteFunc(slices.Compact(members), func(m string) bool { return m == "" }), ",")
}

// given names the synonym that decides a value, because the operator has to change that one.
func given(values config.Values, name, effective string) string {
	if chain := config.Chain(name); len(chain) > 1 {
		for _, synonym := range chain {
			if value, found := values.Lookup(synonym); found {
				return synonym + "=" + value.Text()
			}
		}
	}
	return name + "=" + effective
}
