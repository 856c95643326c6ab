package live

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// checkout returns the root of the repository. The compiled tests run in any folder, and find it
// through the chart.
func checkout(t *testing.T) string {
	t.Helper()
	chart := os.Getenv("KAAS_LIVE_CHART")
	root := filepath.Join(chart, "..", "..", "..")
	if _, err := os.Stat(filepath.Join(root, "docs", "SUMMARY.md")); err != nil && chart != "" {
		t.Skip("KAAS_LIVE_CHART is outside of a checkout")
	}
	return root
}

// The tests that follow the manual need a cluster. This one needs none, and fails when an edit of a
// page hides commands from them.
func TestCommandsOfPagesAreFound(t *testing.T) {
	root := checkout(t)
	for _, c := range []struct {
		name  string
		pages []string
		count int
		// Parts of commands that depend on each other, in the order in which they must run.
		steps []string
	}{
		{"tour", tour, 33, []string{
			"helm install", "/kaas produce", "broker.replicaCount=3", "kubectl apply -f orders.yaml",
			"cat > values.yaml", "cat >> values.yaml", "helm test", "deploy/helm/kaas/crds",
			"kubectl logs", "helm uninstall",
		}},
		{"teams", []string{"teams.md"}, 16, []string{"--install", "kind: Job", "kubectl wait --as bob", "kubectl get --as bob"}},
		{"users", []string{"users.md"}, 10, []string{"--install", "kind: KafkaUser", "kind: Job", "kaas.rs/rotate"}},
		{"backup", scheduledBackup, 18, []string{
			"restic init", "schedule:", "kubectl delete", "kubectl create namespace", "restic dump", "backup.restore", "kubectl rollout status", ".data.adopt",
		}},
		{"production", production, 11, []string{"restic init", "values-production.yaml", "helm install", "kind: KafkaUser", "first-backup", "helm test"}},
		{"volume snapshots", csiBackup, 9, []string{
			"deploy/backup.sh", "kubectl create -f", "storage.repair=true", "helm upgrade",
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			commands := commandsOfPages(t, root, c.pages...)
			if len(commands) != c.count {
				t.Errorf("found %d commands, want %d", len(commands), c.count)
			}
			for _, step := range c.steps {
				at := slices.IndexFunc(commands, func(c command) bool { return strings.Contains(c.text, step) })
				if at < 0 {
					t.Fatalf("no command has %q after the previous step", step)
				}
				commands = commands[at+1:]
			}
		})
	}
}

func TestEveryPageWithCommandsIsFollowed(t *testing.T) {
	root := checkout(t)
	pages, err := filepath.Glob(filepath.Join(root, "docs", "kubernetes", "*.md"))
	if err != nil || len(pages) == 0 {
		t.Fatalf("found the pages %q: %v", pages, err)
	}
	followed := map[string]int{}
	for _, page := range slices.Concat([]string{"users.md", "teams.md"}, production, tour) {
		file, _, _ := strings.Cut(page, "#")
		followed[file] += len(commandsOfPages(t, root, page))
	}
	for _, page := range pages {
		name := filepath.Base(page)
		if all := len(commandsOf(read(t, page))); all != followed[name] {
			t.Errorf("tests run %d of the %d commands of %s: add the page or section to tour", followed[name], all, name)
		}
	}
}
