package main

import (
	"io"
	"strings"
	"testing"
)

func TestResume(t *testing.T) {
	dir := t.TempDir()
	written := &filerReport{Command: `make bench-filer BENCH='-contestants kaas -works "one,many,java"'`, Measurements: []*measurement{
		{Workload: workOne, Server: nameKaas, Seconds: 1}, // interrupted before many
		{Workload: workJava, Server: nameKaas, Seconds: 1},
	}}
	if err := written.write(dir); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"-resume -works one,many,java":           "one",
		"-resume -works one,many,java -rounds 2": "one one java",
		"-works one,many,java":                   "one java",
		"-resume -works one":                     "report of another command",
	} {
		f, err := parse(append(strings.Fields(args), "-filer", "-contestants", "kaas", "-out", dir), io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		f.complete()
		plan, _ := f.plan()
		var earlier filerReport
		if err := f.resumed(filerReportName, &earlier); err != nil {
			if !strings.Contains(err.Error(), want) || !strings.HasPrefix(want, "report") {
				t.Errorf("%s: %v, want %s", args, err, want)
			}
			continue
		}
		var left []string
		for _, l := range earlier.lacking(plan, max(f.rounds, 1)) {
			left = append(left, l.workloads[0].name)
		}
		if got := strings.Join(left, " "); got != want {
			t.Errorf("%s runs %q, want %q", args, got, want)
		}
	}
}
