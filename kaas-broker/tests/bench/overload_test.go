package main

import (
	"io"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestOverloadsRunOnlyOnRequest(t *testing.T) {
	for args, want := range map[string]int{"-filer": 0, "-filer -works one,flood": 1, "-filer -works overload": len(overloads())} {
		f, err := parse(strings.Fields(args), io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := f.plan()
		planned := 0
		for _, l := range plan {
			if overloadNamed(l.workloads[0].name) != nil {
				planned++
			}
		}
		if err != nil || planned != want {
			t.Errorf("%s: %d overloads, want %d: %v", args, planned, want, err)
		}
	}
	for _, target := range overloadTargets() {
		if overloadNamed(target.workload) == nil {
			t.Errorf("a target names the unknown workload %s", target.workload)
		}
	}
}

func TestIncidentsLeaveOutTheStruckBroker(t *testing.T) {
	const log = `{"broker":2,"from":"alive","to":"fenced"}
{"broker":3,"from":"alive","to":"fenced"}
{"broker":3,"from":"fenced","to":"alive"}
{"broker":3,"from":"","to":"slow"}
{"broker":1,"from":"","to":"waiting for DNS caches"}
{"message":"this broker is controller"}
{"message":"this broker is controller"}
{"message":"other brokers may consider this broker dead"}
goroutine 1 [running]:
`
	for w, want := range map[logWatch]incidents{
		{}:                             {Fences: 2, Elections: 2, Standbys: 1, HeartbeatTimeouts: 1},
		{victim: 1}:                    {Fences: 2, Elections: 2, Standbys: 1},
		{victim: 3, electionDue: true}: {Fences: 1, Elections: 1, HeartbeatTimeouts: 1},
	} {
		for line := range strings.Lines(log) {
			w.count(1, []byte(line))
		}
		if w.incidents != want {
			t.Errorf("victim %d: %+v, want %+v", w.victim, w.incidents, want)
		}
	}
}

func TestReceiptsFindEachDifference(t *testing.T) {
	acknowledged := kgo.Record{Offset: 7, Key: []byte("a")}
	for name, consumed := range map[string][]kgo.Record{
		"same": {acknowledged}, "lost": nil, "repeated": {acknowledged, acknowledged},
		"moved": {{Offset: 8, Key: []byte("a")}}, "replaced": {{Offset: 7, Key: []byte("b")}},
	} {
		r := &receipts{open: map[receipt]int{}}
		for _, record := range consumed {
			r.add(&record, -1)
		}
		if r.add(&acknowledged, 1); (r.check() == nil) != (name == "same") {
			t.Errorf("%s: %v", name, r.check())
		}
	}
}
