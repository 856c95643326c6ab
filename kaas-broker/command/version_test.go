package command

import (
	"os"
	"runtime/debug"
	"strings"
	"testing"
)

func TestVersion(t *testing.T) {
	const newest, pinned = "v0.0.0-20261226120000-bbbbbbbbbbbb", "v0.0.0-20261225120000-aaaaaaaaaaaa"
	commit := func(revision, modified string) []debug.BuildSetting {
		return []debug.BuildSetting{{Key: "vcs.revision", Value: revision}, {Key: "vcs.modified", Value: modified}}
	}
	for name, test := range map[string]struct {
		program  string
		broker   debug.Module
		settings []debug.BuildSetting
		want     string
	}{
		"tag":                 {program: "v0.1.0", broker: debug.Module{Version: pinned}, want: "v0.1.0"},
		"branch":              {program: newest, broker: debug.Module{Version: pinned}, want: release + "-dev+aaaaaaaaaaaa"},
		"branch after a tag":  {program: "v0.1.1-0.20261226120000-bbbbbbbbbbbb", broker: debug.Module{Version: pinned}, want: release + "-dev+aaaaaaaaaaaa"},
		"clone, no workspace": {program: "(devel)", broker: debug.Module{Version: pinned}, settings: commit("bb", "false"), want: release + "-dev+aaaaaaaaaaaa"},
		"replaced broker":     {program: newest, broker: debug.Module{Version: pinned, Replace: &debug.Module{Path: ".."}}, want: release + "-dev+bbbbbbbbbbbb"},
		"workspace":           {program: "(devel)", broker: debug.Module{Version: "(devel)"}, want: release + "-dev"},
		"commit":              {settings: commit("0123456789abcdef", "false"), want: release + "-dev+0123456789ab"},
		"changed files":       {program: "(devel)", settings: commit("01", "true"), want: release + "-dev+01.dirty"},
	} {
		t.Run(name, func(t *testing.T) {
			test.broker.Path = "github.com/kaas-rs/kaas/kaas-broker"
			info := &debug.BuildInfo{
				Main: debug.Module{Version: test.program}, Settings: test.settings,
				Deps: []*debug.Module{{Path: "example.com/other", Version: "v1.0.0"}, &test.broker},
			}
			if got := versionOf(info); got != test.want {
				t.Errorf("%q, want %q", got, test.want)
			}
		})
	}
}

func TestReleaseIsThatOfTheRepository(t *testing.T) {
	versions, err := os.ReadFile("../../versions.yaml")
	if err != nil {
		t.Skip("the module is outside its repository")
	}
	if !strings.Contains(strings.Join(strings.Fields(string(versions)), " "), " kaas-broker/cmd/kaas: "+release+" ") {
		t.Errorf("release is %s; set it to the version of kaas-broker/cmd/kaas in versions.yaml", release)
	}
}
