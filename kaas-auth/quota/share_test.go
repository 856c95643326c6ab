package quota_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/quota"
)

func TestUsersOfAGroupShareABucket(t *testing.T) {
	now := time.Now()
	m := quota.New(func() time.Time { return now })
	m.Share(func(kind quota.Kind, user string) string {
		if kind == quota.Produce && strings.HasPrefix(user, "shop.") {
			return "shop."
		}
		return ""
	})
	quotas := make([]auth.Quota, 4)
	for i, user := range []string{"shop.a", "shop.b", "other", "shop.b"} {
		quotas[i].Entity.User, quotas[i].Limits = user, map[string]float64{auth.ProduceByteRate: 100, auth.FetchByteRate: 100}
	}
	quotas[3].Entity.ClientID = "exempt"
	m.Apply(quotas)
	debt := m.Use(quota.Produce, quota.Client{User: "shop.a"}, 5000)
	m.Use(quota.Fetch, quota.Client{User: "shop.a"}, 5000)
	if got := m.Use(quota.Produce, quota.Client{User: "shop.b", ID: "any"}, 0); got != debt || debt == 0 {
		t.Errorf("the second user waits %v, and the first %v", got, debt)
	}
	for name, wait := range map[string]time.Duration{
		"another user":            m.Use(quota.Produce, quota.Client{User: "other"}, 0),
		"another kind":            m.Use(quota.Fetch, quota.Client{User: "shop.b"}, 0),
		"a client with its quota": m.Use(quota.Produce, quota.Client{User: "shop.b", ID: "exempt"}, 0),
	} {
		if wait != 0 {
			t.Errorf("%s waits %v", name, wait)
		}
	}
}
