package main

import (
	"io"
	"strings"
	"testing"
)

// smallRepository is ready for a release. Its product requires the library lib.
func smallRepository(t *testing.T) shell {
	useOwnGitIdentity(t)
	s := shell{dir: t.TempDir()}
	for name, content := range map[string]string{
		"versions.yaml":           "modules:\n  lib: v0.1.0\n  " + product + ": v0.2.0\n",
		"go.work":                 "go 1.26\nuse ./lib\nuse ./" + product + "\n",
		chartDir + "/Chart.yaml":  "version: 0.2.0\nappVersion: 0.2.0\n",
		"lib/go.mod":              "module " + pathPrefix + "lib\n",
		"lib/lib.go":              "package lib\n",
		"lib/CHANGELOG.md":        "# Changelog\n\n## Unreleased\n\n## v0.1.0\n\n- A library.\n",
		product + "/go.mod":       "module " + pathPrefix + product + "\nrequire " + pathPrefix + "lib v0.1.0\n",
		product + "/CHANGELOG.md": "# Changelog\n\n## v0.2.0\n\n- A program.\n",
	} {
		s.write(t, name, content)
	}
	s.run(t, "git init -q && git add . && git commit -qm first")
	must(t, pin(t.Context(), open(t, s), io.Discard))
	return s
}

func open(t *testing.T, s shell) *repository {
	t.Helper()
	r, err := openRepository(t.Context(), s.dir)
	must(t, err)
	return r
}

func TestReleaseIsRefused(t *testing.T) {
	const commit = " && git add . && git commit -qm change"
	const state = "git tag && git rev-parse HEAD && git status --porcelain"
	for name, test := range map[string]struct{ change, want string }{
		"uncommitted file":       {"touch new", "commit or remove"},
		"invalid version":        {"sed -i.old s/v0.1.0/0.1/ versions.yaml" + commit, "write one such as v1.2.3"},
		"module without version": {"echo use ./other >>go.work" + commit, "other of go.work has no version"},
		"no changelog":           {"rm lib/CHANGELOG.md" + commit, "lib/CHANGELOG.md"},
		"no entries":             {"echo '## v0.1.0' >lib/CHANGELOG.md" + commit, `no entries under a heading "## v0.1.0"`},
		"unreleased entries":     {`printf '## Unreleased\n- b\n## v0.1.0\n- a\n' >lib/CHANGELOG.md` + commit, `under "Unreleased"`},
		"other chart version":    {"echo version: 0.1.0 >" + chartDir + "/Chart.yaml" + commit, "appVersion to 0.2.0"},
		"tag at a pinned commit": {"git tag lib/v0.1.0", "does not require the modules' tags"},
		"failed build":           {"true", "scripts/addresses.sh"},
		"change without version": {"git tag lib/v0.1.0 && echo // >>lib/lib.go" + commit, "lib has changed since lib/v0.1.0"},
		"nothing new":            {"git tag lib/v0.1.0 && git tag " + product + "/v0.2.0 && touch note" + commit, "raise one"},
	} {
		t.Run(name, func(t *testing.T) {
			s := smallRepository(t)
			s.run(t, test.change)
			tags := s.run(t, state)
			r, err := openRepository(t.Context(), s.dir)
			if err == nil {
				err = release(t.Context(), r, io.Discard)
			}
			if err == nil {
				t.Fatal("released")
			}
			contains(t, err.Error(), test.want)
			if after := s.run(t, state); after != tags {
				t.Errorf("a refused release left %q", after)
			}
		})
	}
}

func TestLibraryIsReleasedAlone(t *testing.T) {
	s := smallRepository(t)
	s.run(t, "git tag lib/v0.1.0 && git tag -a -m annotated "+product+"/v0.2.0")
	s.write(t, "versions.yaml", strings.Replace(s.read(t, "versions.yaml"), "v0.1.0", "v0.1.1", 1))
	s.write(t, "lib/CHANGELOG.md", "## v0.1.1\n- b\n## v0.1.0\n- a\n")
	s.run(t, "echo // >>lib/lib.go && git commit -qam fix")
	must(t, pin(t.Context(), open(t, s), io.Discard))
	// A pseudo-version below the earlier tag would lose against it in a user's build.
	contains(t, s.read(t, product+"/go.mod"), "lib v0.1.1-0.")
	for range 2 {
		must(t, release(t.Context(), open(t, s), io.Discard))
		if tags := s.run(t, "git tag --points-at HEAD"); tags != "lib/v0.1.1" {
			t.Errorf("HEAD has the tags %q", tags)
		}
	}
	contains(t, s.read(t, product+"/go.mod"), "lib v0.1.1\n")
	must(t, checkPins(t.Context(), open(t, s), io.Discard))
}

func TestCheckPins(t *testing.T) {
	for name, change := range map[string]string{
		"changed code":      "echo // >>lib/lib.go && git commit -qam change",
		"rewritten history": "git checkout -q --orphan other && git commit -qm squashed",
	} {
		t.Run(name, func(t *testing.T) {
			s := smallRepository(t)
			t.Chdir(s.dir)
			must(t, run(t.Context(), []string{"check-pins"}, io.Discard))
			s.run(t, change)
			err := run(t.Context(), []string{"check-pins"}, io.Discard)
			if err == nil {
				t.Fatal("a stale pin was accepted")
			}
			contains(t, err.Error(), "code of lib: run make pin")
		})
	}
}

func TestPinIgnoresTestsAndDocs(t *testing.T) {
	s := smallRepository(t)
	contains(t, s.read(t, product+"/go.mod"), "lib v0.0.0-", s.run(t, "git rev-parse --short=12 HEAD^"))
	s.run(t, "mkdir lib/testdata && touch lib/{lib_test.go,README.md,testdata/a} && git add . && git commit -qm tests")
	head := s.run(t, "git rev-parse HEAD")
	must(t, pin(t.Context(), open(t, s), io.Discard))
	if s.run(t, "git rev-parse HEAD") != head {
		t.Error("pin made a commit although no code had changed")
	}
}
