package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
)

// admitSettings refuses settings that lack a protection of the cluster, and completes them with the
// retention that they omit. It comes before the directories are opened, so that a refused broker
// fences no other.
func (b *Broker) admitSettings(context.Context) error {
	stored, err := b.options.stores().ReadProtections(func(bytes int64) {
		b.warnOfMemory("the cluster's topics, users and ACLs", metadataCopies*bytes)
	})
	if err != nil {
		return err
	}
	admitted, warnings, err := protection.Admit(b.config, stored)
	if err != nil {
		return err
	}
	b.config = admitted
	b.options.Config = admitted
	b.observed.Problems.Set("protections", warnings)
	return nil
}
