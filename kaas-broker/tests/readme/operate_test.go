package readme

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestSingleBrokerPage(t *testing.T) {
	testtier.Nightly(t)
	installed(t, "docs/operate/single-broker.md").followPage(t, harness.Root(t))
}

func TestClusterPage(t *testing.T) {
	harness.Find(t, "curl")
	installed(t, "docs/operate/cluster.md").followPage(t, harness.Root(t))
}

func TestVolumesPage(t *testing.T) {
	testtier.Nightly(t)
	harness.Find(t, "curl")
	installed(t, "docs/operate/volumes.md").followPage(t, harness.Root(t))
}

// The script of `make cluster` serves the status pages on the ports that cluster.md names.
func TestClusterScriptServesStatusPages(t *testing.T) {
	testtier.Nightly(t)
	harness.Find(t, "curl")
	person := installed(t, "docs/operate/cluster.md")
	if err := os.Symlink(filepath.Join(harness.Root(t), "scripts"), filepath.Join(person.dir, "scripts")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { person.stopBroker(t) })
	person.startBroker(t, "scripts/cluster.sh", cluster)
	for _, port := range []string{"9093", "9193", "9293"} {
		person.follow(t, step{command: "curl -sS -o /dev/null -w '%{http_code}\\n' 127.0.0.1:" + port, want: []string{"200"}})
	}
}

// installed returns a reader of the page who has no clone, only bin/kaas on the path.
func installed(t *testing.T, page string) *newcomer {
	t.Helper()
	needPorts(t, page)
	dir := t.TempDir()
	bin := filepath.Join(dir, "bin")
	if err := os.Mkdir(bin, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(harness.Binary(t), filepath.Join(bin, "kaas")); err != nil {
		t.Fatal(err)
	}
	return &newcomer{page: page, dir: dir, env: append(plainEnvironment(), "PATH="+bin+":"+os.Getenv("PATH"))}
}
