package cluster

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// brokerHistory is the part of the answer to GetHeartbeats that docs/operate/heartbeats.md uses.
type brokerHistory struct {
	Since   time.Time
	Broker  struct{ State, Reason, RoundTrip string }
	Changes []stateChange
}

type stateChange struct {
	Time                                            time.Time
	To, Reason, HeartbeatAge, DirectoryHeartbeatAge string
}

// The case of docs/operate/heartbeats.md: a broker is frozen and thawed, and another one says why
// it was fenced.
func TestWhyAFrozenBrokerWasFenced(t *testing.T) {
	testtier.NightlyWithRace(t)
	page, err := os.ReadFile(filepath.Join(harness.Root(t), "docs", "operate", "heartbeats.md"))
	if err != nil {
		t.Fatal(err)
	}
	c := harness.StartCluster(t, 3, harness.Options{})
	// On an overloaded machine the controller may change, and the history is lost with it.
	for range 5 {
		change, found := freezeFollower(t, c)
		if !found {
			continue
		}
		if !strings.Contains(string(page), "| "+change.Reason+" |") {
			t.Errorf("the page does not explain %q", change.Reason)
		}
		if age, err := time.ParseDuration(change.HeartbeatAge); err != nil || age < 3*time.Second || change.DirectoryHeartbeatAge == "" {
			t.Errorf("the evidence is %+v", change)
		}
		return
	}
	t.Fatal("no controller lasted from the freeze to the thaw")
}

// freezeFollower returns the change that fenced the follower, as read after it has come back.
func freezeFollower(t *testing.T, c *harness.Cluster) (change stateChange, found bool) {
	controller := slices.Index(c.Brokers, c.Controller(t))
	frozen, asked := (controller+1)%3, c.Brokers[(controller+2)%3]
	await := func(state string) brokerHistory {
		t.Helper()
		for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
			h, err := getHeartbeats(asked, frozen+1)
			if err == nil && h.Broker.State == state && (state == "fenced" || h.Broker.RoundTrip != "") {
				return h
			}
			if time.Now().After(deadline) {
				t.Fatalf("broker %d is not %s: %+v, %v", frozen+1, state, h, err)
			}
		}
	}
	before := await("alive")
	c.Brokers[frozen].Freeze(t)
	during := await("fenced")
	c.Brokers[frozen].Thaw(t)
	after := await("alive")
	if !after.Since.Equal(before.Since) {
		return stateChange{}, false
	}
	change = during.Changes[len(during.Changes)-1]
	if change.To != "fenced" || change.Reason != during.Broker.Reason || !slices.Contains(after.Changes, change) {
		t.Fatalf("while frozen: %+v\nafterwards: %+v", during, after)
	}
	return change, true
}

var peerPort = regexp.MustCompile(`(?:peer_address|peers)\W+[\w.-]+:(\d+)`)

// getHeartbeats does what curl -k --json does.
func getHeartbeats(asked *harness.Broker, node int) (brokerHistory, error) {
	var h brokerHistory
	port := peerPort.FindStringSubmatch(asked.Log())
	if port == nil {
		return h, fmt.Errorf("no peer address in the log of %s", asked.Bootstrap())
	}
	client := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer client.CloseIdleConnections()
	response, err := client.Post("https://127.0.0.1:"+port[1]+"/kaas.controller.v1.HeartbeatService/GetHeartbeats",
		"application/json", strings.NewReader(fmt.Sprintf(`{"node": %d}`, node)))
	if err != nil {
		return h, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return h, fmt.Errorf("status %s", response.Status)
	}
	err = json.NewDecoder(response.Body).Decode(&h)
	return h, err
}
