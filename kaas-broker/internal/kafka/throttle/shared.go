package throttle

import (
	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/quota"
)

// Share takes broker.Options.QuotaGroup, which may be nil. Call it before the first request.
func (t *Throttle) Share(groupOf func(user, key string) string) {
	if groupOf == nil {
		return
	}
	keys := [...]string{
		quota.Produce: auth.ProduceByteRate, quota.Fetch: auth.FetchByteRate,
		quota.Work: auth.RequestPercentage, quota.Mutations: auth.ControllerMutationRate,
		quota.Connections: auth.ConnectionCreationRate,
	}
	t.meters.Share(func(kind quota.Kind, user string) string { return groupOf(user, keys[kind]) })
}
