package doctor

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// Report is the content of an archive for a bug report, without credentials.
type Report struct {
	// Missing says what the archive lacks, and why.
	Missing []string
	// Empty means that no broker has contributed a file.
	Empty bool

	files []file
}

type file struct{ name, text string }

// NewReport collects what a survey has. failure is the survey's error, if it has one.
func NewReport(version string, s *admin.Survey, failure error, result Result) *Report {
	r := &Report{Empty: true}
	var missing notes
	if failure != nil {
		missing.addf(wholeCluster, "the cluster's status: %v", failure)
	} else {
		r.addJSON("status.json", s.Status)
		r.addJSON("doctor.json", result)
	}
	if s.Topics != nil {
		r.addJSON("topics.json", s.Topics)
	}
	if s.TopicsErr != nil {
		missing.addf(wholeCluster, "the settings of some topics: %v", s.TopicsErr)
	}
	versions := fmt.Sprintf("command: %s %s %s/%s\n", version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
	heartbeats := false // they are there, or addBroker says why not
	for _, b := range s.Brokers {
		r.addBroker(b, &missing)
		if c := b.Checkup; c != nil {
			versions += fmt.Sprintf("broker %d: kaas %s %s %s\n", b.ID, c.Version, c.Machine.Go, c.Machine.Platform)
			heartbeats = heartbeats || c.Diagnostics == nil || c.Diagnostics.Single || c.Diagnostics.Heartbeats != nil
		}
	}
	if !heartbeats {
		missing.addf(wholeCluster, "the heartbeats: no active controller has sent them")
	}
	for _, line := range missing.lines() {
		r.Missing = append(r.Missing, redact(line))
	}
	r.add("versions.txt", versions)
	r.add("missing.txt", strings.Join(append(slices.Clone(r.Missing), ""), "\n"))
	return r
}

func (r *Report) addBroker(b admin.BrokerSurvey, missing *notes) {
	dir := fmt.Sprintf("broker-%d/", b.ID)
	r.Empty = r.Empty && b.Settings == nil && b.Checkup == nil
	if b.Settings == nil {
		missing.addf(b.ID, "the settings")
	} else {
		r.addJSON(dir+"settings.json", publicSettings(b.Settings))
	}
	if b.Checkup == nil {
		missing.addf(b.ID, "the version, mounts, health, metrics and goroutines: %v", b.Err)
		return
	}
	facts, d := *b.Checkup, b.Checkup.Diagnostics
	facts.Diagnostics = nil
	r.addJSON(dir+"checkup.json", facts)
	r.addJSON(dir+"mounts.json", facts.Mounts)
	if d == nil {
		missing.addf(b.ID, "the health, heartbeats, metrics and goroutines: this user needs Alter on the cluster")
		return
	}
	if len(d.ListenerSettings) > 0 {
		r.addJSON(dir+"listener-settings.json", d.ListenerSettings)
	}
	r.addJSON(dir+"health.json", d.Health)
	r.add(dir+"goroutines.txt", d.Goroutines)
	if d.Metrics != "" {
		r.add(dir+"metrics.txt", redactQuoted(d.Metrics))
	}
	if d.Heartbeats != nil {
		r.addJSON(dir+"heartbeats.json", d.Heartbeats)
	}
	for _, text := range d.Missing {
		missing.addf(b.ID, "%s", text)
	}
}

func (r *Report) add(name, text string) { r.files = append(r.files, file{name, text}) }

func (r *Report) addJSON(name string, value any) {
	text, _ := json.MarshalIndent(value, "", "  ") // it was decoded from JSON, or is strings and numbers
	r.add(name, redactQuoted(string(text))+"\n")
}

// Archive returns the report as a tar file with gzip.
func (r *Report) Archive() ([]byte, error) {
	var archive bytes.Buffer
	compressed := gzip.NewWriter(&archive)
	files, now := tar.NewWriter(compressed), time.Now().Truncate(time.Second)
	for _, f := range r.files {
		if err := files.WriteHeader(&tar.Header{Name: "kaas-report/" + f.name, Size: int64(len(f.text)), Mode: 0o600, ModTime: now}); err != nil {
			return nil, err
		}
		if _, err := files.Write([]byte(f.text)); err != nil {
			return nil, err
		}
	}
	err := errors.Join(files.Close(), compressed.Close())
	return archive.Bytes(), err
}
