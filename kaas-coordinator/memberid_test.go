package coordinator_test

import (
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"unicode/utf8"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
)

func TestMemberIDFitsItsField(t *testing.T) {
	for name, c := range map[string]struct{ client, instance string }{
		"client id":   {client: strings.Repeat("c", math.MaxInt16)},
		"instance id": {instance: strings.Repeat("i", math.MaxInt16)},
		"multibyte":   {client: "a" + strings.Repeat("€", math.MaxInt16/3)},
		"not UTF-8":   {client: strings.Repeat("\xffa", math.MaxInt16/2)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				filesystem := prepared(t)
				p := start(t, filesystem, coordinator.Options{}, "g")
				r := joining(c.instance)
				r.ClientID = c.client
				member := p.loneWith("g", r)
				if len(member.MemberID) > math.MaxInt16 || !utf8.ValidString(member.MemberID) {
					t.Errorf("the member id has %d bytes, or is not UTF-8", len(member.MemberID))
				}
				p.stop()
				must.Succeed(t, start(t, filesystem, coordinator.Options{}, "g").Heartbeat(t.Context(), "g", member))
			})
		})
	}
}
