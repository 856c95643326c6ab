package testtier_test

import (
	"flag"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

type skipRecorder struct {
	testing.TB
	skipped bool
}

func (r *skipRecorder) Skip(...any) { r.skipped = true }

func setFlag(t *testing.T, name, value string) {
	f := flag.Lookup(name).Value
	before := f.String()
	f.Set(value)
	t.Cleanup(func() { f.Set(before) })
}

func TestSelection(t *testing.T) {
	gates := []struct {
		name string
		call func(testing.TB)
	}{
		{"change", testtier.Change},
		{"nightly", testtier.Nightly},
		{"soak", testtier.Soak},
	}
	for _, c := range []struct{ tier, run, short, want string }{
		{"", "", "false", "short"},
		{"", "TestOne", "false", "change nightly"},
		{"quick", "TestOne", "false", "short"},
		{"change", "", "false", "change"},
		{"change", "TestOne", "true", "change short"},
		{"nightly", "", "false", "change nightly long"},
		{"nightly", "", "true", "change nightly short"},
		{"soak", "", "false", "change nightly soak long"},
	} {
		t.Run(c.tier+" "+c.run+" "+c.short, func(t *testing.T) {
			t.Setenv("TIER", c.tier)
			setFlag(t, "test.run", c.run)
			setFlag(t, "test.short", c.short)
			var got []string
			for _, gate := range gates {
				r := &skipRecorder{TB: t}
				if gate.call(r); !r.skipped {
					got = append(got, gate.name)
				}
			}
			if testtier.Short() {
				got = append(got, "short")
			}
			if testtier.Long() {
				got = append(got, "long")
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got %v, want %s", got, c.want)
			}
		})
	}
}

func TestWrongVariableIsAnError(t *testing.T) {
	const child = "TESTTIER_CHILD"
	if os.Getenv(child) != "" {
		testtier.Change(t)
		return
	}
	for variable, want := range map[string]string{
		"TIER=nighly":   `TIER is "nighly"`,
		"TIER=change/3": `TIER is "change/3"`,
	} {
		command := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$")
		command.Env = append(os.Environ(), child+"=1", "TIER=", variable)
		if output, err := command.CombinedOutput(); err == nil || !strings.Contains(string(output), want) {
			t.Errorf("%s: %v\n%s", variable, err, output)
		}
	}
}
