package main

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestFilerPlan(t *testing.T) {
	for args, want := range map[string]string{
		"-filer -works one,many":                                          "kaas one many; kaas-interval one many; kafka-cache one many; kafka-fsync one many",
		"-filer -works one,java -baseline old":                            "kaas one; baseline one; kaas java; baseline java",
		"-filer -contestants kaas,baseline":                               "the contestant baseline needs -baseline",
		"-filer -works failover":                                          "kaas failover",
		"-filer -works local -contestants kaas-direct":                    "kaas-direct local",
		"-filer -works crash -contestants kaas,kafka-cache -clients java": "kaas crash; kafka-cache crash",
		"-filer -clients pulsar":                                          `invalid value "pulsar" for flag -clients`,
		"-filer -works slow":                                              "-works slow: choose from one, many",
		"-filer -contestants pulsar":                                      "-contestants pulsar: choose from kaas,",
		"-filer -works idle -contestants kaas-interval":                   "none of these",
		"-filer -works one,restart -contestants kaas-young":               "kaas-young restart",
		"-filer -scale -1":                                                `invalid value "-1" for flag -scale`,
		"-filer -works flood,move -baseline old":                          "kaas move; baseline move; kaas flood; baseline flood",
		"-filer -size 0":                                                  "-speed and -size must be positive",
		"-busy":                                                           "-busy, -speed and -size need -filer",
		"-filer -cluster":                                                 "-filer has workloads of its own",
		"-filer -duration 10ms":                                           "-duration must be",
		"-set a=b":                                                        "-logs and -set need -filer",
		"-filer -resume":                                                  "-resume needs -out",
	} {
		f, err := parse(strings.Fields(args), io.Discard)
		var plan []lineup
		if err == nil {
			f.complete()
			plan, err = f.plan()
		}
		if err != nil {
			if !strings.HasPrefix(err.Error(), want) {
				t.Errorf("%s: %v, want %s", args, err, want)
			}
			continue
		}
		var lineups []string
		for _, l := range plan {
			text := l.kind.name
			for _, w := range l.workloads {
				text += " " + w.name
			}
			lineups = append(lineups, text)
		}
		if got := strings.Join(lineups, "; "); got != want {
			t.Errorf("%s: %s, want %s", args, got, want)
		}
	}
}

func TestFilerVerdicts(t *testing.T) {
	r := &filerReport{Measurements: []*measurement{
		{Workload: workOne, Server: nameKaas, Seconds: 10, P50: 20, Floor: 10},
		{Workload: workOne, Server: nameKaas, Seconds: 10, P50: 10, Floor: 8},
		{Workload: workOne, Server: nameKaas, Seconds: 10, P50: 10, Floor: 10},
		{Workload: workJava, Server: nameKaas, Seconds: 10, Records: 33000, Floor: 20},
		{Workload: workTail, Server: nameKaas, Seconds: 10, P50: 16, P99: 44, ConsumerP50: 18, ConsumerP99: 194},
		{Workload: workMany, Server: nameKaas, Seconds: 10, P50: 15, P99: 31, Floor: 10, Calls: map[string]int64{"all": 9000}, Journals: 3, Trimmed: 2},
		{Workload: workBusy, Server: nameKaas, Seconds: 10, P50: 101, Calls: map[string]int64{"all": 9000}, Journals: 3, Trimmed: 3},
		{Workload: workSparse, Server: nameKaas, Seconds: 10, Calls: map[string]int64{"all": 0}},
		{Workload: workLocal, Server: nameKaas, Seconds: 10, P50: 1},
	}}
	verdicts := map[string]string{}
	for _, target := range filerTargets() {
		_, _, verdicts[target.workload+" "+target.server+" "+target.what] = target.judge(r)
	}
	for target, want := range map[string]string{
		"one kaas p50 : floor":                     "met", // by the median of its rounds
		"java kaas share of the limit":             "**missed**",
		"tail kaas p50, consumer : acknowledgment": "met",
		"tail kaas p99, consumer : acknowledgment": "**missed**",
		"many kaas p50 : floor":                    "met",
		"many kaas p99 : floor":                    "**missed**",
		"many kaas calls/s":                        "too short to trim",
		"busy kaas p50, ms":                        "**missed**",
		"busy kaas calls/s":                        "met",
		"busy kaas-interval calls/s":               "not measured",
		"sparse kaas calls per record":             "**missed**",   // no record was acknowledged
		"local kaas p50, ms":                       "not measured", // Kafka did not run
	} {
		if verdicts[target] != want {
			t.Errorf("%s: %q, want %q", target, verdicts[target], want)
		}
	}
	if text := r.markdown(); strings.Contains(text, "NaN") || strings.Contains(text, "Inf") {
		t.Errorf("the report shows a division by zero:\n%s", text)
	}
}

func TestJournalsTellTrimmingFromClosing(t *testing.T) {
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, "__cluster.journal", name) }
	for _, name := range []string{"a/1.journal", "a/2.journal", "b/1.journal", "c/1.journal"} {
		if err := os.MkdirAll(filepath.Dir(path(name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path(name), []byte("entry"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	j := watchJournals(dir)
	if live, trimmed := j.count(); live != 3 || trimmed != 0 || j.largest != 10 {
		t.Errorf("%d journals, %d trimmed, the largest of %d bytes; want 3, 0, 10", live, trimmed, j.largest)
	}
	for _, name := range []string{"a/1.journal", "c"} {
		if err := os.RemoveAll(path(name)); err != nil {
			t.Fatal(err)
		}
		j.look()
	}
	if live, trimmed := j.count(); live != 2 || trimmed != 1 {
		t.Errorf("%d journals, %d trimmed; want 2, 1", live, trimmed)
	}
}

func TestLatenciesAreOfRecordsDueInThePeriod(t *testing.T) {
	s := &samples{}
	for i := range 4 {
		s.all = append(s.all, sample{due: time.Unix(int64(i), 0), latency: time.Duration(i) * time.Minute})
	}
	if got := s.latencies(time.Unix(1, 0), time.Unix(3, 0)); !slices.Equal(got, []time.Duration{time.Minute, 2 * time.Minute}) {
		t.Errorf("latencies %v", got)
	}
}
