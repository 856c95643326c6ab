package harness

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Release is the full hash of a commit in releases.txt.
type Release string

// FirstRelease is the only release without clusters, volumes, users, ACLs, quotas and dynamic
// broker settings.
const FirstRelease Release = "f1b8bb2d57040d5ed4904629dc58c50f284dfcd5"

// lastWithoutLevels is the only release with clusters that runs at format level 1 alone.
const lastWithoutLevels Release = "d57227ad3e270156c40de2fcfe7b0b688b4a24a0"

// HasLevel3 reports whether the release supports format levels 2 and 3: journals, the consumer
// group protocol and the second transaction protocol.
func (r Release) HasLevel3() bool { return r != FirstRelease && r != lastWithoutLevels }

// lastWithoutLevel4 is the only release whose highest format level is 3.
const lastWithoutLevel4 Release = "73daf552f768be8906f232131ffcf48ba1db61ac"

// HasLevel4 reports whether the release supports format level 4: mirrors, tiered storage and share
// groups.
func (r Release) HasLevel4() bool { return r.HasLevel3() && r != lastWithoutLevel4 }

// HasSnapshots reports whether the release has snapshots and clones, as all since v0.0.6 do.
func (r Release) HasSnapshots() bool {
	return r.HasLevel4() && r != "7ef385cbf5bbe45439239934dd87487e942c71df" && r != "eedccd71b38d7942a43ac630e98d4ecc0c485025"
}

// HasLevel5 reports whether the release supports format level 5, for streams groups, as all since
// v0.0.8 do.
func (r Release) HasLevel5() bool {
	return r.HasSnapshots() && r != "a48f640677731b9d018241c6d899f103ef9f4ca9" && r != "a9c7a3a1d24fdeb4725cc5a6addd048e58ee1e52"
}

// LastRelease is the only release with which a rolling upgrade and a rollback must work.
func LastRelease(t testing.TB) Release {
	t.Helper()
	releases := Releases(t)
	return releases[len(releases)-1]
}

// Releases lists the released commits, oldest first.
func Releases(t testing.TB) []Release {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(Root(t), "releases.txt"))
	if err != nil {
		t.Fatal(err)
	}
	var releases []Release
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		if len(words[0]) != len(FirstRelease) {
			t.Fatalf("releases.txt: %q is not a full commit hash", words[0])
		}
		releases = append(releases, Release(words[0]))
	}
	if len(releases) == 0 {
		t.Fatal("releases.txt lists no commit")
	}
	return releases
}

// String is the short hash.
func (r Release) String() string { return string(r[:7]) }

// Binary is kaas built from the release's sources, and cached below .cache. In a shallow clone the
// test is skipped, or fails when KAAS_REQUIRE_CLIENTS is 1.
func (r Release) Binary(t testing.TB) string {
	t.Helper()
	cache := filepath.Join(Root(t), ".cache", "released")
	binary := filepath.Join(cache, "kaas-"+r.String())
	if _, err := os.Stat(binary); err == nil {
		return binary
	}
	sources, archive := t.TempDir(), filepath.Join(t.TempDir(), "sources.tar")
	export := Command{Program: "git", Arguments: []string{"archive", "--output", archive, string(r)}, Dir: Root(t)}
	if result := export.Try(t); result.Status != 0 {
		Missing(t, "needs commit "+r.String()+"; run `git fetch --unshallow`: "+result.Errors)
	}
	Command{Program: "tar", Arguments: []string{"-xf", archive, "-C", sources}}.Run(t)

	program := filepath.Join(sources, programDir)
	if err := os.MkdirAll(cache, 0o750); err != nil {
		t.Fatal(err)
	}
	// Another package's test may build the same release, and must not run half a file.
	private, err := os.MkdirTemp(cache, "build-") //nolint:usetesting // the rename needs one file system
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(private)
	built := filepath.Join(private, "kaas")
	Command{Program: "go", Arguments: []string{"build", "-o", built, "."}, Dir: program, Env: []string{"GOWORK=auto"}, Timeout: 20 * time.Minute}.Run(t)
	if err := os.Rename(built, binary); err != nil {
		t.Fatal(err)
	}
	return binary
}

// Program is the binary of kaas that the broker runs. Only its commands may call the broker's operations.
func (b *Broker) Program() string { return b.process.(*kaas).binary }

// SetBinary chooses the binary of kaas for the next start.
func (b *Broker) SetBinary(binary string) { b.process.(*kaas).binary = binary }

// ResumeAs is Resume with another binary of kaas.
func (b *Broker) ResumeAs(t testing.TB, binary string) {
	t.Helper()
	b.SetBinary(binary)
	b.Resume(t)
}

// RollTo restarts one broker after the other with another binary. It calls between after each, when
// the cluster has settled.
func (c *Cluster) RollTo(t testing.TB, binary string, between func()) {
	t.Helper()
	for _, b := range c.Brokers {
		b.Stop(t)
		b.ResumeAs(t, binary)
		c.Settle(t)
		between()
	}
}
