package mutations

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
)

// repository is the root that all paths in the table are relative to.
const repository = "../../../.."

// mutation breaks one rule.
type mutation struct {
	name  string
	test  string // that must fail; may name a subtest
	dir   string // of the test; "" is package journaled
	edits []edit
}

// edit replaces a text that occurs exactly once in a file.
type edit struct{ file, old, new string }

func (m mutation) testDir() string {
	if m.dir == "" {
		return filepath.Join("..", "journaled")
	}
	return filepath.Join(repository, m.dir)
}

// apply returns the changed files by their absolute paths.
func (m mutation) apply() (map[string]string, error) {
	changed := map[string]string{}
	for _, e := range m.edits {
		name, err := filepath.Abs(filepath.Join(repository, e.file))
		if err != nil {
			return nil, err
		}
		if changed[name] == "" {
			source, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			changed[name] = string(source)
		}
		if count := strings.Count(changed[name], e.old); count != 1 {
			return nil, fmt.Errorf("%s contains %q %d times, want once", e.file, e.old, count)
		}
		changed[name] = strings.Replace(changed[name], e.old, e.new, 1)
	}
	return changed, nil
}

func needRepository(t *testing.T) {
	t.Helper()
	if _, err := os.Stat(filepath.Join(repository, "kaas-broker", "go.mod")); err != nil {
		t.Skip("needs a checkout of the whole repository")
	}
}

func TestMutationsApply(t *testing.T) {
	needRepository(t)
	for _, m := range table {
		if _, err := m.apply(); err != nil {
			t.Errorf("%s: %v", m.name, err)
		}
		files, err := filepath.Glob(filepath.Join(m.testDir(), "*_test.go"))
		function, _, _ := strings.Cut(m.test, "/")
		declares := func(name string) bool {
			source, err := os.ReadFile(name)
			return err == nil && bytes.Contains(source, []byte("\nfunc "+function+"("))
		}
		if err != nil || !slices.ContainsFunc(files, declares) {
			t.Errorf("%s: %s has no %s", m.name, m.testDir(), function)
		}
	}
}

// TestMutationsAreFound tries all mutations that need no rig, or part KAAS_PART of KAAS_PARTS.
func TestMutationsAreFound(t *testing.T) {
	testtier.Soak(t) // compiles the engine once for each mutation
	part, partErr := strconv.Atoi(cmp.Or(os.Getenv("KAAS_PART"), "1"))
	parts, partsErr := strconv.Atoi(cmp.Or(os.Getenv("KAAS_PARTS"), "1"))
	if partErr != nil || partsErr != nil || part < 1 || part > parts {
		t.Fatal("KAAS_PART must be a number from 1 to KAAS_PARTS")
	}
	var chosen []mutation
	for i, m := range table {
		if m.dir != onRig && i%parts == part-1 {
			chosen = append(chosen, m)
		}
	}
	requireFound(t, chosen)
}

func TestMutationsAreFoundOnNFS(t *testing.T) {
	if os.Getenv("KAAS_NFS_RIG") == "" {
		t.Skip("set KAAS_NFS_RIG to the folder of a rig whose virtual machines are up, or run `make nfs`")
	}
	requireFound(t, slices.DeleteFunc(slices.Clone(table), func(m mutation) bool { return m.dir != onRig }))
}

func requireFound(t *testing.T, mutations []mutation) {
	t.Helper()
	needRepository(t)
	for _, m := range mutations {
		t.Run(m.name, func(t *testing.T) {
			pattern := "^" + strings.ReplaceAll(m.test, "/", "$/^") + "$"
			command := exec.CommandContext(t.Context(), "go", "test", "-count", "1", "-vet", "off", "-timeout", "5m",
				"-overlay", writeOverlay(t, m), "-run", pattern, ".")
			command.Dir, command.Env = m.testDir(), append(os.Environ(), "TIER=change")
			output, _ := command.CombinedOutput()
			// A build error, a timeout or a panic does not count.
			failure := regexp.MustCompile(`--- FAIL: ` + regexp.QuoteMeta(m.test) + ` \(.*\n(?: *--- FAIL.*\n)*(.*)`).FindSubmatch(output)
			if failure == nil || bytes.Contains(output, []byte("\npanic: ")) {
				t.Fatalf("%s does not find it:\n%.3000s", m.test, output)
			}
			t.Logf("%.300s", bytes.TrimSpace(failure[1]))
		})
	}
}

func writeOverlay(t *testing.T, m mutation) (name string) {
	t.Helper()
	changed, err := m.apply()
	if err != nil {
		t.Fatal(err)
	}
	dir, replace := t.TempDir(), map[string]string{}
	write := func(name string, data []byte) string {
		name = filepath.Join(dir, name)
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for original, source := range changed {
		replace[original] = write(fmt.Sprintf("%d.go", len(replace)), []byte(source))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	return write("overlay.json", overlay)
}
