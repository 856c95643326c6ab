package integration_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
)

// The page of a cluster is tested in a browser, in tests/browser.
func TestStatusPageOfASingleBroker(t *testing.T) {
	b := open(t, broker.Options{Config: load(t, "--health-addr", "127.0.0.1:0")})
	serve(t, b)
	if err := b.CreateTopic(within(t), "orders", 3, nil); err != nil {
		t.Fatal(err)
	}
	address, _ := b.HealthAddr()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	const want = "{Partitions:3 Leaderless:0 Brokers:[{Controller:true Reported:true Leads:3}] Volumes:[{Name:default Partitions:3}] Problems:[] Gaps:[]}"
	testwait.Eventually(t, waitTimeout, func() error {
		var overview struct {
			Partitions, Leaderless int
			Brokers                []struct {
				Controller, Reported bool
				Leads                int
			}
			Volumes []struct {
				Name       string
				Partitions int
			}
			Problems, Gaps []any
		}
		response, err := client.Get("http://" + address.String() + "/status/overview")
		if err == nil {
			err = json.NewDecoder(response.Body).Decode(&overview)
			response.Body.Close()
		}
		if err != nil {
			return err
		}
		got := fmt.Sprintf("%+v", overview)
		if got == want {
			return nil
		}
		return fmt.Errorf("overview:\n got %s\nwant %s", got, want)
	})
}
