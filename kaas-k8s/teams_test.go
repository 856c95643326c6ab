package k8s

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
)

const shopTeam = `{"teams": [{"namespace": "shop"}]}`

func (f *teamsFile) write(t *testing.T, text string) {
	t.Helper()
	if err := os.WriteFile(f.path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestUnsafeSettingsStopTheStartWithTeams(t *testing.T) {
	for name, c := range map[string]Authorization{
		"no authorizer":   {},
		"allow everyone":  {Enabled: true, AllowEveryone: true},
		"super user":      {Enabled: true, SuperUsers: []string{"User:shop.admin"}},
		"its certificate": {Enabled: true, SuperUsers: []string{"User:CN=shop.admin"}},
		"mapping rules":   {Enabled: true, MapsPrincipals: true},
	} {
		f := &teamsFile{path: filepath.Join(t.TempDir(), "teams.json")}
		if err := f.open("kafka", c); err != nil || f.current().unknown {
			t.Errorf("%s, without a file: %v", name, err)
		}
		f.write(t, shopTeam)
		if err := f.read(); err == nil || f.current().Teams != nil {
			t.Errorf("%s: a running broker takes the teams", name)
		}
		if err := f.open("kafka", c); !errors.Is(err, errUnsafeTeams) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTeamsLimitsReachTheBroker(t *testing.T) {
	p := &Pod{}
	p.teams.path = filepath.Join(t.TempDir(), "teams.json")
	p.teams.write(t, `{"teams": [{"namespace": "shop", "maxBytes": 1024, "quotas": {"producerByteRate": 1}}, {"namespace": "billing"}]}`)
	if err := p.teams.open("kafka", Authorization{Enabled: true}); err != nil {
		t.Fatal(err)
	}
	if limit := p.topicLimit("shop."); limit.Team != "shop" || limit.MaxBytes != 1024 || len(p.teams.prefixes()) != 2 {
		t.Errorf("the limit is %+v, of the prefixes %q", limit, p.teams.prefixes())
	}
	for of, want := range map[[2]string]string{
		{"shop.a", "producer_byte_rate"}: "shop.", {"CN=shop.b", "producer_byte_rate"}: "shop.",
		{"shop.a", "consumer_byte_rate"}: "", {"billing.a", "producer_byte_rate"}: "", {"other", "producer_byte_rate"}: "",
	} {
		if got := p.teams.quotaGroup(of[0], of[1]); got != want {
			t.Errorf("%q has the group %q, want %q", of, got, want)
		}
	}
}

func TestInvalidTeamsChangeNothing(t *testing.T) {
	f := &teamsFile{path: filepath.Join(t.TempDir(), "teams.json")}
	f.write(t, "{")
	if err := f.open("kafka", Authorization{Enabled: true}); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	started := make(chan *teams.Teams)
	go func() {
		defer close(started)
		f.run(ctx, func(ctx context.Context, all *teams.Teams) {
			started <- all
			<-ctx.Done()
		})
	}()
	f.write(t, shopTeam)
	if err := f.read(); err != nil || len((<-started).All()) != 1 {
		t.Errorf("the duty has not waited for the teams: %v", err)
	}
	f.write(t, "")
	if f.read() == nil || os.Remove(f.path) != nil || f.read() == nil || f.current().Owner("shop.x") == nil {
		t.Error("an empty or a missing file is no error, or removes the team")
	}
	f.write(t, `{"teams": []}`)
	if err := f.read(); err != nil || <-started != nil {
		t.Errorf("the duty has not started again without teams: %v", err)
	}
	cancel()
	if _, again := <-started; again {
		t.Error("the duty has started once more")
	}
}
