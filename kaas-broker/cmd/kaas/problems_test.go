//go:build kubernetes

package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/command"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-telemetry"
)

// measurements fire the alerts that read what a problem is found from, because they have a threshold
// or a label of their own. All other alerts must fire from the listed problem alone.
var measurements = map[declare.ProblemKind][]string{
	declare.ACLsStale:               {"kaas_acls_age_seconds 31"},
	declare.CertificateExpired:      {"kaas_certificate_expiry_seconds 0"},
	declare.CertificateExpiring:     {"kaas_certificate_expiry_seconds 600000"},
	declare.TransactionHanging:      {"kaas_transactions_oldest_age_seconds 3601"},
	declare.VolumeAlmostFull:        {"kaas_log_dir_usable_bytes 9", "kaas_log_dir_total_bytes 100"},
	declare.TeamFull:                {"kaas_team_used_bytes 100", "kaas_team_limit_bytes 100"},
	declare.TeamAlmostFull:          {"kaas_team_used_bytes 80", "kaas_team_limit_bytes 100"},
	declare.TieringBehind:           {"kaas_storage_remote_copy_lag_bytes 268435457", "kaas_partition_size_bytes 1"},
	declare.MirrorStopped:           {`kaas_mirror_topics{state="blocked"} 1`},
	declare.MirrorBehind:            {"kaas_mirror_lag_seconds 301"},
	declare.MirrorOffsetsStale:      {"kaas_mirror_offsets_age_seconds 301"},
	declare.MirrorRecordsLeftBehind: {"kaas_mirror_records_left_behind 1"},
	declare.CommitsSlow: {
		`kaas_storage_commit_duration_seconds_bucket{le="2"} 0+1`, `kaas_storage_commit_duration_seconds_bucket{le="+Inf"} 0+1`,
	},
}

const (
	problemText = "42 things are wrong"
	repository  = "../../.."
)

func TestEveryKindOfProblemShowsEverywhere(t *testing.T) {
	for _, class := range declare.ProblemClasses() {
		t.Run(string(class.Kind), func(t *testing.T) {
			t.Parallel()
			s := showProblem(t, class)
			t.Run("kaas status", s.inStatus)
			t.Run("healthz", s.inHealth)
			t.Run("status page", s.onPage)
			t.Run("metric", s.inMetric)
			t.Run("manual", s.inManual)
			t.Run("alert", s.inAlert)
			t.Run("ClusterProblems", s.inClusterProblems)
		})
	}
}

// shownProblem is a ready broker that lists one problem.
type shownProblem struct {
	declare.ProblemClass
	broker *broker.Broker
}

func showProblem(t *testing.T, class declare.ProblemClass) shownProblem {
	c, err := config.Load(config.Input{Args: []string{
		"--listeners", "PLAINTEXT://127.0.0.1:0", "--health-addr", "127.0.0.1:0", "--data-dir", "/in-memory", "--override", "kaas.storage.reserve.bytes=0",
	}})
	must.Succeed(t, err)
	metrics, err := telemetry.New(t.Context(), telemetry.Options{})
	must.Succeed(t, err)
	b, err := broker.Open(t.Context(), broker.Options{
		Config: c, Memory: vfs.NewMem(1 << 30), MeterProvider: metrics.MeterProvider(), MetricsHandler: metrics.Handler(),
	})
	must.Succeed(t, err)
	b.SetProblems("test", []declare.Problem{{Kind: class.Kind, Volume: "default", Message: problemText}})
	ended := make(chan error, 1)
	go func() { ended <- b.Run(t.Context()) }()
	t.Cleanup(func() { must.Succeed(t, errors.Join(<-ended, metrics.Close())) })
	s := shownProblem{class, b}
	for _, path := range []string{"/readyz", "/status/overview"} {
		for deadline := time.Now().Add(time.Minute); !strings.HasPrefix(s.get(t, path), "200"); time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal(s.get(t, path))
			}
		}
	}
	return s
}

// get returns the status line and the body.
func (s shownProblem) get(t *testing.T, path string) string {
	address, _ := s.broker.HealthAddr()
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Get("http://" + address.String() + path)
	must.Succeed(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	must.Succeed(t, err)
	return response.Status + "\n" + string(body)
}

func (s shownProblem) inStatus(t *testing.T) {
	var out strings.Builder
	code := command.Main([]string{"status", "-b", s.broker.Addr("PLAINTEXT").String()}, nil, strings.NewReader(""), &out, &out, nil)
	label, want := "Problem: ", 1
	if s.Severity == declare.SeverityWarning {
		label, want = "Warning: ", 0
	}
	expectParts(t, out.String(), label, problemText)
	if code != want || strings.Contains(out.String(), "No problems") != (s.Kind == declare.VolumeAlmostFull) {
		t.Errorf("exit code %d, want %d:\n%s", code, want, &out)
	}
}

func (s shownProblem) inHealth(t *testing.T) {
	code, status := "200 OK", "degraded"
	if s.Kind == declare.MountDead {
		code, status = "503 Service", "failed"
	} else if s.Severity == declare.SeverityWarning {
		status = "ok"
	}
	expectParts(t, s.get(t, "/healthz"), code, `"status": "`+status, `"kind": "`+string(s.Kind), problemText, s.Runbook())
}

func (s shownProblem) onPage(t *testing.T) {
	expectParts(t, s.get(t, "/status/overview"), problemText, s.Runbook(), fmt.Sprintf(`"severity":%q`, s.Severity))
}

func (s shownProblem) inMetric(t *testing.T) {
	raised := regexp.MustCompile(`(?m)^kaas_problems\{.*\} 1$`).FindAllString(s.get(t, "/metrics"), -1)
	if len(raised) != 1 {
		t.Fatalf("want one series, got %q", raised)
	}
	expectParts(t, raised[0], fmt.Sprintf("kind=%q", s.Kind), fmt.Sprintf("severity=%q", s.Severity))
}

func (s shownProblem) inManual(t *testing.T) {
	text, err := os.ReadFile(inRepository(t, "docs/runbook.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"## " + s.Alert + "\n", fmt.Sprintf("[`%s`](#%s) | %s |", s.Kind, strings.ToLower(s.Alert), s.Severity)} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the runbook lacks %q", want)
		}
	}
}

// inAlert gives the broker's metrics to the chart's rules for an hour. Exactly one alert must fire.
func (s shownProblem) inAlert(t *testing.T) {
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		promtool = inRepository(t, ".cache/bin/promtool") // from scripts/promtool.sh
	}
	series := map[string]string{}
	for _, line := range append(strings.Split(s.get(t, "/metrics"), "\n"), measurements[s.Kind]...) {
		if at := strings.LastIndex(line, " "); strings.HasPrefix(line, "kaas_") {
			series[line[:at]] = line[at+1:]
		}
	}
	inputs, severity := "", "warning"
	for name, value := range series {
		inputs += fmt.Sprintf("{series: %q, values: %sx60}, ", name, value)
	}
	if s.Severity == declare.SeverityCritical {
		severity = "critical"
	}
	file := filepath.Join(t.TempDir(), "test.yaml")
	must.Succeed(t, os.WriteFile(file, fmt.Appendf(nil, `
rule_files: [%q]
evaluation_interval: 5m
tests:
  - interval: 1m
    input_series: [%s]
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{alertname=%q, severity=%q}', value: 1}]
`, inRepository(t, "deploy/helm/kaas/rules/kaas.yaml"), inputs, s.Alert, severity), 0o600))
	if output, err := exec.CommandContext(t.Context(), promtool, "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, output)
	}
}

// inClusterProblems checks what kaas-k8s turns into conditions and events.
func (s shownProblem) inClusterProblems(t *testing.T) {
	listed, complete := s.broker.ClusterProblems(t.Context())
	if !complete || len(listed) != 1 || listed[0].Kind != s.Kind || listed[0].Message != problemText {
		t.Errorf("got %+v, complete: %t", listed, complete)
	}
}

func inRepository(t *testing.T, name string) string {
	path, err := filepath.Abs(filepath.Join(repository, name))
	must.Succeed(t, err)
	if _, err := os.Stat(path); err != nil {
		t.Skip("needs " + name)
	}
	return path
}

func expectParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from:\n%s", part, text)
		}
	}
}
