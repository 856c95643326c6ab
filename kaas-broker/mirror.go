package broker

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/fetcher"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
)

// sourceDialer is the only way in which this broker reaches the source of a mirror.
func (b *Broker) sourceDialer() source.Dialer {
	return source.Dialer{Allowed: b.config.MirrorNetworks.Contains, Dial: b.options.Dial}
}

func (b *Broker) openFetcher() {
	b.fetcher = fetcher.New(fetcher.Options{
		Catalog: b.catalog, Partitions: b.partitions, Dialer: b.sourceDialer(),
		Traffic: b.traffic, Logger: b.log,
	})
	b.policies.Follow(b.fetcher.ApplyPolicy)
}
