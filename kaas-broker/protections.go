package broker

import (
	"context"
	"net/http"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peerjson"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
)

// admitSettings refuses settings that lack a protection of the cluster, and completes them with the
// retention that they omit. It comes before the directories are opened, so that a refused broker
// fences no other.
func (b *Broker) admitSettings(context.Context) error {
	stored, err := b.options.stores().ReadProtections()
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

// serveProtections tells the active controller which protections this broker has.
func (b *Broker) serveProtections(w http.ResponseWriter, _ *http.Request) {
	peerjson.Write(w, protection.Of(b.config))
}
