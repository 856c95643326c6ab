package broker

import "github.com/kaas-rs/kaas/kaas-broker/config"

// initialTransactions is c.Transactions, with the deprecated Config.ProducerIDExpiration if the
// program has changed that field after loading.
func initialTransactions(c *config.Config) config.Transactions {
	t := c.Transactions
	old := c.ProducerIDExpiration //nolint:staticcheck // this is where the deprecated field takes effect
	if old != 0 && old != c.Values.Transactions().ProducerExpiration {
		t.ProducerExpiration = old
	}
	return t
}
