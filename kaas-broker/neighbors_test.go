package broker

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// Only an address that refuses is called wrong. One that is silent may be that of a frozen broker.
func TestAdviceAboutAPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &ruled{t: t, network: memnet.New(), server: fileserver.New(fileserver.Policy{})}
		defer time.Sleep(time.Minute) // connections that nobody waits for end, too
		defer r.end()
		n := r.start()
		r.network.Cut(n.host, r.network.Host("10.0.0.8"))
		defer r.network.Mend(n.host, r.network.Host("10.0.0.8"))
		for address, frozen := range map[string]bool{"10.0.0.8:9094": true, "10.0.0.9:9094": false} {
			var log strings.Builder
			asking := &member{broker: &Broker{log: zerolog.New(&log), options: n.options}}
			asking.trust.Store(n.member.trust.Load())
			problem, err := peerService{asking}.Reach(t.Context(), 8, address)
			if err != nil || problem == "" || (problem == noAnswer) != frozen || strings.Contains(log.String(), "--peer-listener") == frozen {
				t.Errorf("%s: problem %q, error %v, logged %s", address, problem, err, &log)
			}
		}
	})
}
