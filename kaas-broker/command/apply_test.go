//go:build unix

package command

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
)

const ordersManifest = "apiVersion: kaas.rs/v1alpha1\nkind: KafkaTopic\nmetadata: {name: orders}\nspec: {partitions: 3}\n"

func TestApplyUsage(t *testing.T) {
	for name, test := range map[string]struct {
		arguments      []string
		code           int
		stdout, stderr []string
	}{
		"help":              {[]string{"--help"}, exitOK, []string{"kaas apply -f orders.yaml --dry-run", "--bootstrap-server", "Exit codes"}, nil},
		"no manifest":       {nil, exitUsage, nil, []string{"write -f FILE", "--help"}},
		"a file without -f": {[]string{"orders.yaml"}, exitUsage, nil, []string{`"orders.yaml"`, "-f"}},
		"unknown flag":      {[]string{"--force"}, exitUsage, nil, []string{"--force"}},
		"unknown format":    {[]string{"-f", "-", "-o", "xml"}, exitUsage, nil, []string{"want text or json"}},
		"no time":           {[]string{"-f", "-", "--timeout", "0"}, exitUsage, nil, []string{"--timeout"}},
		"a wrong manifest":  {[]string{"-f", "-"}, exitFailed, nil, []string{"standard input:1, document 1, kind", "nothing was changed"}},
	} {
		t.Run(name, func(t *testing.T) {
			var stdout, stderr strings.Builder
			if code := Main(append([]string{"apply"}, test.arguments...), nil, strings.NewReader("kind: Pod"), &stdout, &stderr, nil); code != test.code {
				t.Errorf("exit code %d, want %d", code, test.code)
			}
			mention(t, "standard output", stdout.String(), test.stdout)
			mention(t, "standard error", stderr.String(), test.stderr)
		})
	}
}

func TestApplyAsJSON(t *testing.T) {
	broker := brokertest.Start(t)
	var stdout, stderr strings.Builder
	arguments := []string{"-f", "-", "--bootstrap-server", broker.Addr(), "--output", "json"}
	if code := Main(append([]string{"apply"}, arguments...), nil, strings.NewReader(ordersManifest), &stdout, &stderr, nil); code != exitOK {
		t.Errorf("exit code %d: %s", code, &stderr)
	}
	var result struct {
		Topics []struct {
			Topic, Action string
			Done          bool
			Partitions    struct{ From, To int }
		}
	}
	if err := json.Unmarshal([]byte(stdout.String()), &result); err != nil {
		t.Fatal(err)
	}
	if len(result.Topics) != 1 || result.Topics[0].Action != "create" || !result.Topics[0].Done || result.Topics[0].Partitions.To != 3 {
		t.Errorf("printed %s", &stdout)
	}
}

// The word behind kaas starts no broker.
func TestApplyAsProcess(t *testing.T) {
	broker := brokertest.Start(t)
	file := filepath.Join(t.TempDir(), "orders.yaml")
	if err := os.WriteFile(file, []byte(ordersManifest), 0o600); err != nil {
		t.Fatal(err)
	}
	launch(t, "apply", "-f", file, "--bootstrap-server", broker.Addr()).exits(t, exitOK, "orders", "created")
	launch(t, "apply", "-f", file, "--bootstrap-server", broker.Addr()).exits(t, exitOK, "unchanged")
}
