package observe

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// observeQuotas shows the throttle time by quota. A user's quota has an empty client id, and a client
// id's quota has an empty user.
func (g *Gauges) observeQuotas(o metric.Observer) {
	for who, total := range g.broker.Throttle.Totals() {
		o.ObserveFloat64(g.throttled, total.Seconds(), attributes(
			attribute.String("quota", who.Kind.String()), attribute.String("user", who.Client.User), attribute.String("client", who.Client.ID),
		))
	}
}
