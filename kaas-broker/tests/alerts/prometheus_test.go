package alerts

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// prometheus is the address of a server.
type prometheus string

func chartFile(t *testing.T, name string) string {
	content, err := os.ReadFile(filepath.Join(harness.Root(t), "deploy", "helm", "kaas", name))
	must.Succeed(t, err)
	return string(content)
}

func fasterRules(t *testing.T) string {
	rules := strings.ReplaceAll(chartFile(t, "rules/kaas.yaml"), "!= kaas:group_offset:max offset 6h", ">= 0")
	return regexp.MustCompile(`\b\d+[mhd]\b`).ReplaceAllStringFunc(rules, func(duration string) string {
		count, _ := strconv.Atoi(duration[:len(duration)-1])
		return fmt.Sprint(count*map[byte]int{'m': 1, 'h': 60, 'd': 24 * 60}[duration[len(duration)-1]], "s")
	})
}

func startPrometheus(t *testing.T, c *harness.Cluster) prometheus {
	program, err := exec.LookPath(filepath.Join(harness.Root(t), ".cache", "bin", "prometheus"))
	if err != nil {
		program = harness.Find(t, "prometheus")
	}
	config := "global: {scrape_interval: 2s, evaluation_interval: 2s}\nrule_files: [rules.yaml]\n" +
		"scrape_configs:\n- job_name: kaas\n  static_configs:\n"
	for _, b := range c.Brokers {
		health, err := url.Parse(b.HealthURL(t))
		must.Succeed(t, err)
		config += fmt.Sprintf("  - {targets: [%q], labels: {namespace: kafka}}\n", health.Host)
	}
	dir, address := t.TempDir(), harness.FreeAddress(t)
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "config.yaml"), []byte(config), 0o600))
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "rules.yaml"), []byte(fasterRules(t)), 0o600))
	harness.Launch(t, harness.Command{Program: program, Arguments: []string{
		"--config.file", filepath.Join(dir, "config.yaml"), "--storage.tsdb.path", t.TempDir(), "--web.listen-address", address,
	}}, func(string) {})
	return prometheus(address)
}

func (p prometheus) get(path string, data any) error {
	response, err := http.Get("http://" + string(p) + "/api/v1/" + path)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body := struct {
		Error string
		Data  any
	}{Data: data}
	if err = json.NewDecoder(response.Body).Decode(&body); body.Error != "" {
		return fmt.Errorf("%s: %s", path, body.Error)
	}
	return err
}

type series struct{ Metric map[string]string }

func (p prometheus) query(expression string) ([]series, error) {
	var data struct{ Result []series }
	err := p.get("query?query="+url.QueryEscape(expression), &data)
	return data.Result, err
}

// await waits until an expression has a result.
func (p prometheus) await(t *testing.T, expression string) {
	t.Helper()
	harness.Eventually(t, harness.ScaleTimeout(3*time.Minute), func() error {
		found, err := p.query(expression)
		if err == nil && len(found) == 0 {
			return fmt.Errorf("no result for %s", expression)
		}
		return err
	})
}
