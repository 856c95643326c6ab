package command

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
)

// bannerFields is what a broker of a cluster tells about it when it has started.
type bannerFields struct {
	Controller     int32
	Others, Silent []int32
	PeerAddress    string `json:"peer_address"`
}

func bannerOf(t *testing.T, p *process) bannerFields {
	t.Helper()
	var g bannerFields
	if err := json.Unmarshal([]byte(p.await(t, "kaas started")), &g); err != nil {
		t.Fatal(err)
	}
	return g
}

// startBeside starts a broker again while its banner calls this live peer silent. The peer has only
// a second to answer, which a busy machine can exceed.
func startBeside(t *testing.T, peer int32, args ...string) (p *process) {
	t.Helper()
	testwait.Until(t, waitTimeout, "an answer of the peer before the banner", func() bool {
		if p != nil {
			p.stop(t)
		}
		p = start(t, args...)
		return !slices.Contains(bannerOf(t, p).Silent, peer)
	})
	return p
}

// Who starts a second broker and reads that it is alone knows that the directory is not shared.
func TestBrokersTellWhoElseIsThere(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir := initialized(t, t.TempDir())
	first := start(t, "--data-dir", dir, "--node-id", "4")
	second := startBeside(t, 4, "--data-dir", dir, "--node-id", "7")
	elsewhere := start(t, "--data-dir", initialized(t, t.TempDir()), "--node-id", "8")
	for _, test := range []struct {
		p          *process
		controller int32
		others     []int32
	}{{first, 4, nil}, {second, 4, []int32{4}}, {elsewhere, 8, nil}} {
		g := bannerOf(t, test.p)
		if g.Controller != test.controller || !slices.Equal(g.Others, test.others) || len(g.Silent) > 0 || g.PeerAddress == "" {
			t.Errorf("greeted with %+v, want controller %d and others %v", g, test.controller, test.others)
		}
		// Of brokers on one machine, one at most has the port that a firewall lets through.
		moved := !strings.HasSuffix(g.PeerAddress, ":9094")
		if warned := strings.Contains(test.p.output.String(), "port for other brokers is in use"); warned != moved {
			t.Errorf("peers at %s, and warned of another port: %t", g.PeerAddress, warned)
		}
	}
}

func TestTwoProcessesWithOneNodeID(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir := initialized(t, t.TempDir())
	first := start(t, "--data-dir", dir, "--node-id", "1")
	produce(t, newClient(t, first.address), "orders", numbers(0, 50)...)
	second := start(t, "--data-dir", dir, "--node-id", "1")
	first.exits(t, exitFenced, "give each broker of a cluster its own --node-id")
	produce(t, newClient(t, second.address), "orders", numbers(50, 100)...)
	if got := contents(t, second.address, "orders"); !slices.Equal(got, numbers(0, 100)) {
		t.Errorf("read %q", got)
	}
	second.stop(t)
}

// A single broker would take everything from all others.
func TestSingleBrokerKeepsOffACluster(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir := initialized(t, t.TempDir())
	member := start(t, "--data-dir", dir, "--node-id", "1")
	client := newClient(t, member.address)
	produce(t, client, "orders", "before")
	launch(t, single(dir)...).exits(t, exitFailed, "belongs to a cluster", "start this one with --node-id N")
	produce(t, client, "orders", "after")
	member.stop(t)
	launch(t, single(dir)...).exits(t, exitFailed, "belongs to a cluster", "start this one with --node-id N") // even without a listener
}

func TestClusterWithDataOfAnother(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir, cluster := initialized(t, t.TempDir()), t.TempDir()
	start(t, "--data-dir", dir, "--node-id", "1").stop(t)
	start(t, "--data-dir", initialized(t, t.TempDir()), "--cluster-dir", cluster, "--node-id", "1").stop(t)
	launch(t, single(dir, "--cluster-dir", cluster, "--node-id", "1")...).
		exits(t, exitFailed, "data directory "+dir+" does not belong to cluster directory "+cluster)
	start(t, "--data-dir", dir, "--node-id", "1").stop(t)
}

// A file system that is not mounted leaves an empty directory in its place. A broker that started
// on it would be given partitions, and no broker could lead them.
func TestDataDirectoryThatIsNotMounted(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir, cluster := initialized(t, t.TempDir()), t.TempDir()
	first := start(t, "--data-dir", dir, "--cluster-dir", cluster, "--node-id", "1")
	produce(t, newClient(t, first.address), "orders", "before")
	for missing, state := range map[string]string{t.TempDir(): " is empty", filepath.Join(t.TempDir(), "below"): " is missing"} {
		for range 2 { // the first start must leave nothing that lets a retry pass
			launch(t, single(missing, "--cluster-dir", cluster, "--node-id", "2")...).
				exits(t, exitFailed, "data directory "+missing+state, "cluster directory "+cluster, "mounted")
		}
	}
	start(t, "--data-dir", dir, "--cluster-dir", cluster, "--node-id", "2").stop(t)
}

// Who upgrades a cluster goes on with the next broker when this one is ready. If it has not joined,
// no broker would be left to lead anything.
func TestReadyOnceInTheCluster(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir := initialized(t, t.TempDir())
	begin := func(node string, more ...string) *process {
		arguments := append([]string{"--data-dir", dir, "--node-id", node}, more...)
		return serving(t, launch(t, append(freePorts(arguments), arguments...)...))
	}
	unreachable := begin("1", "--peer-listener", "255.255.255.255:0")
	second := begin("2")
	if status, body := second.get(t, "/readyz"); status != http.StatusServiceUnavailable || !strings.Contains(body, "not joined") {
		t.Errorf("%d %s", status, body)
	}
	unreachable.kill(t)
	testwait.Until(t, waitTimeout, "ready", func() bool { status, _ := second.get(t, "/readyz"); return status == http.StatusOK })
	_, body := second.get(t, "/healthz")
	for _, field := range []string{"controller_epoch", "heartbeat_rtt_ms", "heartbeat_age_ms", "assignment_version", "assignment_age_ms"} {
		if strings.Contains(body, `"`+field+`": null`) {
			t.Errorf("%s is not measured: %s", field, body)
		}
	}
}

// No client can connect to a broadcast address. Such a broker joins the others and serves clients,
// and both sides say what is wrong.
func TestPeersThatCannotBeReached(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir := initialized(t, t.TempDir())
	first := start(t, "--data-dir", dir, "--node-id", "1")
	deaf := start(t, "--data-dir", dir, "--node-id", "2", "--peer-listener", "255.255.255.255:0")
	deaf.await(t, "other brokers cannot reach this one; --peer-listener HOST:PORT must give an address")
	line := first.await(t, "a broker of this cluster cannot be reached")
	if !strings.Contains(line, `"broker":2`) {
		t.Errorf("who? %s", line)
	}
	third := startBeside(t, 1, "--data-dir", dir, "--node-id", "3")
	if g := bannerOf(t, third); !slices.Equal(g.Others, []int32{1}) || !slices.Equal(g.Silent, []int32{2}) {
		t.Errorf("the third is greeted with %+v", g)
	}
	produce(t, newClient(t, deaf.address), "orders", numbers(0, 10)...)
	if got := contents(t, third.address, "orders"); !slices.Equal(got, numbers(0, 10)) {
		t.Errorf("read %q", got)
	}
}
