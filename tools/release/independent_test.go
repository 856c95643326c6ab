package main

import (
	"context"
	"io"
	"maps"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
)

func withoutDist(context.Context, *repository, io.Writer) error { return nil }

func TestProgramHasTheChecksumsOfItsTags(t *testing.T) {
	const script = "scripts/local-origin.sh"
	s := smallRepository(t)
	for _, file := range []string{script, "scripts/require-bash.sh"} {
		s.write(t, file, shell{dir: "../.."}.read(t, file))
	}
	s.write(t, product+"/main.go", "package main\nimport _ \""+pathPrefix+"lib\"\nfunc main() {}\n")
	s.run(t, "chmod +x "+script+" && touch "+product+"/go.{work,sum} && git add . && git commit -qm program")
	releaseAfter := func(change string) (head string) {
		s.run(t, change)
		must(t, releaseWith(t.Context(), open(t, s), withoutDist, io.Discard))
		env, err := localOrigin(t.Context(), s.dir, t.TempDir())
		must(t, err)
		contains(t, shell{dir: s.dir, env: env}.run(t, "GOWORK=off go list -C "+product+" -deps -f '{{.Module}}'"), "lib v0.1.0\n")
		return s.run(t, "git rev-parse HEAD")
	}
	// The workflow may have only the program's tag.
	if first := releaseAfter("true"); first != releaseAfter("git tag -d lib/v0.1.0") {
		t.Error("the repetition has made a commit")
	}
	releaseAfter("git tag | xargs git tag -d && echo // >>lib/lib.go && git commit -qam 'before the push'")
}

func TestStorageIsReleasedAndUpgradedAlone(t *testing.T) {
	const storage, fixed = "kaas-storage", "v0.999.1"
	clone := unreleasedCopy(t)
	must(t, releaseWith(t.Context(), open(t, clone), withoutDist, t.Output()))
	r := open(t, clone)
	s := shell{dir: t.TempDir(), env: user(t, clone)}
	s.run(t, "go mod init example.com/use && go get "+pathPrefix+product+"@"+r.versions[product])
	want := ownModules(t, s)
	for dir, version := range want {
		if version != r.versions[dir] {
			t.Errorf("the release selects %s %s", dir, version)
		}
	}

	// The new library also knows a format level that the released broker lacks.
	replace := func(name, pattern, with string) {
		text := clone.read(t, name)
		changed := regexp.MustCompile(pattern).ReplaceAllString(text, with)
		if changed == text {
			t.Fatalf("%s does not match %s", name, pattern)
		}
		clone.write(t, name, changed)
	}
	replace(storage+"/clusterdir/format.go", `(const latestLevel =|func MaxLevel\(\) Level \{ return) [\w()]+`, "$1 Level(99)")
	replace("versions.yaml", storage+`: v.*`, storage+": "+fixed)
	replace(storage+"/CHANGELOG.md", `\A.*\n`, "$0\n## "+fixed+"\n\n- A fix.\n")
	clone.run(t, "git commit -qam fix")
	must(t, release(t.Context(), open(t, clone), t.Output()))
	must(t, checkPins(t.Context(), open(t, clone), t.Output()))
	if tags := clone.run(t, "git tag --points-at HEAD"); tags != storage+"/"+fixed {
		t.Fatalf("the fix has the tags %q", tags)
	}

	s.run(t, "go get "+pathPrefix+storage+"@latest && go build -mod=mod -ldflags='-s -w' -o kaas "+pathPrefix+product)
	if want[storage] = fixed; !maps.Equal(ownModules(t, s), want) {
		t.Errorf("the upgrade selects %v, want %v", ownModules(t, s), want)
	}
	servesRecords(t, s.dir)
	identity := s.read(t, "data/__cluster/cluster.json")
	if contains(t, identity, `"level":`); strings.Contains(identity, `"level":99`) {
		t.Errorf("the broker has taken the library's format level: %s", identity)
	}
}

// ownModules returns the versions that a module's go.mod selects of this repository, by folder.
func ownModules(t *testing.T, s shell) map[string]string {
	file, err := modfile.Parse("go.mod", []byte(s.read(t, "go.mod")), nil)
	must(t, err)
	versions := map[string]string{}
	for _, required := range file.Require {
		if dir, own := strings.CutPrefix(required.Mod.Path, pathPrefix); own {
			versions[dir] = required.Mod.Version
		}
	}
	return versions
}
