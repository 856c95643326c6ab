package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/throttle"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
)

// openAccess creates the policy's followers. The policy itself comes from the controller.
func (b *Broker) openAccess(context.Context) error {
	b.policies, b.throttle = access.NewPolicies(), throttle.New(nil)
	b.throttle.Share(b.options.QuotaGroup)
	b.limits = usage.NewLimits(b.options.TopicLimit)
	b.acls, b.settings = access.NewACLs(b.config.Authorization), access.NewSettings(b.config)
	b.policies.Follow(access.CloseRevoked(b.openedServer)) // before the ACLs
	b.policies.Follow(access.CloseRevokedCertificates(b.config.Listeners, b.openedServer))
	b.policies.Follow(b.acls.Apply)
	b.policies.Follow(b.settings.Apply)
	b.policies.Follow(b.throttle.Apply)
	b.policies.Follow(b.memory.countUsers)
	return nil
}

// applySettings hands changed dynamic settings to the parts that use them.
func (b *Broker) applySettings(values config.Values) {
	b.follower.Refresh() // topics inherit their defaults
	b.limitStorage(values)
	tiering := values.RemoteStorage()
	b.engine.SetRemoteLimits(tiering.Copiers, tiering.CopyBytesPerSecond)
	b.groups.SetTransactions(transactionOptions(values.Transactions()))
	b.limitConnections()
}
