package fitness_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
)

var (
	states = map[string]fitness.State{
		"healthy": fitness.Healthy, "slow": fitness.Slow, "full": fitness.Full, "hanging": fitness.Hanging,
		"failing": fitness.Failing, "dead": fitness.Dead, "refused": fitness.Refused,
	}
	roles = map[string]fitness.Role{"data": fitness.Data, "cluster": fitness.Cluster, "other": fitness.Other}
)

// decide returns a row of the design's table: leads, ready, stands, resigns and successor.
func decide(f fitness.Fitness) []string {
	choose := func(first bool, a, b string) string {
		if first {
			return a
		}
		return b
	}
	return []string{
		choose(f.Fault != nil, "none", choose(slices.Contains(f.Volumes, "bulk"), "all", "on other volumes")),
		choose(f.Fault == nil, "yes", "no"),
		choose(f.Stands(true), "yes", choose(f.Stands(false), "as a last resort", "no")),
		choose(f.Rank == fitness.Fit, "no", choose(f.Rank == fitness.Barred, "at once", "for a fitter broker")),
		choose(f.Successor, "yes", "no"),
	}
}

func TestEveryCellIsAsInTheDesign(t *testing.T) {
	manual, err := os.ReadFile("../../../DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(manual), "| state | volume | leads partitions |")
	section, _, _ = strings.Cut(section, "\n\n")
	type cell struct{ state, role string }
	want := map[cell][]string{}
	for line := range strings.Lines(section) {
		columns := strings.Split(strings.Trim(line, "| \n"), " | ")
		for state := range states {
			for role := range roles {
				if len(columns) == 7 && strings.Contains(columns[0], state) && (columns[1] == "any" || strings.Contains(columns[1], role)) {
					want[cell{state, role}] = columns[2:]
				}
			}
		}
	}
	cause := errors.New("the cause")
	for state, s := range states {
		for role, r := range roles {
			volumes := []fitness.Volume{{Name: "default"}, {Name: "cluster", Role: fitness.Cluster}, {Name: "bulk", Role: fitness.Other}}
			volumes[r].State, volumes[r].Cause = s, cause
			f := fitness.Judge(volumes)
			if got := decide(f); !slices.Equal(got, want[cell{state, role}]) || (f.Cause != nil) != (f.Rank > fitness.Fit) {
				t.Errorf("%s %s volume: %q because of %v; DESIGN.md says %q", state, role, got, f.Cause, want[cell{state, role}])
			}
		}
	}
}

func TestStrictestRuleCounts(t *testing.T) {
	dead := errors.New("dead")
	volumes := []fitness.Volume{
		{Name: "default", State: fitness.Dead, Cause: dead},
		{Name: "cluster", Role: fitness.Cluster, State: fitness.Hanging, Cause: errors.New("hanging")},
		{Name: "b", Role: fitness.Other},
		{Name: "a", Role: fitness.Other, State: fitness.Full, Cause: errors.New("full")},
	}
	for range 2 {
		f := fitness.Judge(volumes)
		if !errors.Is(f.Fault, dead) || !errors.Is(f.Cause, dead) || f.Rank != fitness.Unable || f.Successor || !slices.Equal(f.Volumes, []string{"a", "b"}) {
			t.Errorf("%+v", f)
		}
		slices.Reverse(volumes)
	}
}
