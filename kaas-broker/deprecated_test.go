package broker

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

//nolint:staticcheck // tests the deprecated field
func TestProducerIDExpiration(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*config.Config)
		want   time.Duration
	}{
		"as loaded":         {func(*config.Config) {}, 5 * time.Second},
		"old field changed": {func(c *config.Config) { c.ProducerIDExpiration = time.Minute }, time.Minute},
		"new field changed": {func(c *config.Config) { c.Transactions.ProducerExpiration = time.Hour }, time.Hour},
		"not loaded":        {func(c *config.Config) { *c = config.Config{ProducerIDExpiration: time.Minute} }, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := config.Load(config.Input{Args: []string{"--override", "producer.id.expiration.ms=5000"}})
			if err != nil {
				t.Fatal(err)
			}
			if c.ProducerIDExpiration != 5*time.Second {
				t.Errorf("loaded %s, want 5s", c.ProducerIDExpiration)
			}
			test.change(c)
			if got := initialTransactions(c).ProducerExpiration; got != test.want {
				t.Errorf("the coordinator gets %s, want %s", got, test.want)
			}
		})
	}
}
