package operations

import (
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

// A process that plays a script reports to its parent in lines with these prefixes.
const (
	scriptPrefix = "> "
	endPrefix    = "end> "
	brokenPrefix = "broken: "
	usedPrefix   = "used: "
)

// seedsPerChange is how many seeds CI plays for each change, as OPERATIONS in the Makefile.
const seedsPerChange = 10

// seedsForCoverage is how many seeds are enough for every step to succeed, and for all features to meet.
const seedsForCoverage = 300

func TestOperations(t *testing.T) {
	testtier.Nightly(t)
	if bubble.Inside(t, playScript) {
		return
	}
	program := bubble.Build(t)
	if file := os.Getenv("KAAS_SCRIPT"); file != "" {
		t.Logf("%s", replayFile(t, program, file).Output)
		return
	}
	results := program.Seeds(t, seedsPerChange)
	shrunk := false // it takes minutes, and further failures often have the same cause
	for _, r := range results {
		switch {
		case r.Err == nil && len(results) == 1:
			t.Logf("%s", r.Output)
		case r.Err != nil && !shrunk:
			short := shrink(r, func(script string) bubble.Result { return program.Run(t, 1, script) })
			t.Errorf("seed %d: %v; shrunk from %d lines:\n%s", r.Seed, r.Err, len(scriptOf(r)), short.Output)
			shrunk = true
		case r.Err != nil:
			// The whole output, because a replay may differ.
			t.Errorf("seed %d: %v:\n%s", r.Seed, r.Err, r.Output)
		}
	}
	if len(results) >= seedsForCoverage {
		checkCoverage(t, results)
	}
	if os.Getenv("KAAS_SEED")+os.Getenv("KAAS_FIRST_SEED") != "" {
		return
	}
	files, _ := filepath.Glob("testdata/*.script")
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			replayFile(t, program, file)
		})
	}
}

func replayFile(t *testing.T, program bubble.Program, file string) bubble.Result {
	script, err := os.ReadFile(file)
	must.Succeed(t, err)
	r := program.Run(t, 1, string(script))
	if r.Err != nil {
		t.Fatalf("%v\n%s", r.Err, r.Output)
	}
	if played := scriptOf(r); len(played) < len(linesOf(string(script))) {
		t.Fatalf("the model cannot follow the script after %q", played[len(played)-1])
	}
	return r
}

func reported(r bubble.Result, prefix string) (texts []string) {
	for line := range strings.Lines(string(r.Output)) {
		if text, is := strings.CutPrefix(strings.TrimSpace(line), prefix); is {
			texts = append(texts, text)
		}
	}
	return texts
}

func linesOf(script string) []string {
	return slices.DeleteFunc(strings.Split(script, "\n"), func(line string) bool { return line == "" || line[0] == '#' })
}

func scriptOf(r bubble.Result) []string { return reported(r, scriptPrefix) }

// playScript draws a script from the seed, unless it is given one.
func playScript(t *testing.T, seed uint64, script string) { playWith(t, newGenerator(seed), script) }

func playWith(t *testing.T, g *generator, script string) {
	given := linesOf(script)
	header := g.header()
	if len(given) > 0 {
		header = given[0]
	}
	fmt.Println(scriptPrefix + header)
	w := newWorld(t, header)
	defer w.end()
	must.Succeed(t, w.settle(model.RuleState, w.model))
	w.empty = w.listing()
	lines := g.lines(w)
	if len(given) > 0 {
		lines = slices.Values(given[1:])
	}
	err := w.playAll(scriptPrefix, lines)
	if err == nil {
		err = w.playAll(endPrefix, w.lastLines)
	}
	if err == nil {
		err = w.checkEmpty()
	}
	if f, broken := errors.AsType[*failure](err); broken {
		fmt.Println(brokenPrefix + f.signature())
		t.Error(abbreviate(err.Error()))
		return
	}
	fmt.Println(usedPrefix + strings.Join(keys(w.used), ","))
}

func (w *world) playAll(prefix string, lines iter.Seq[string]) error {
	for text := range lines {
		fmt.Println(prefix + abbreviate(text))
		l, err := model.Parse(text)
		must.Succeed(w.t, err)
		if err := w.play(l); err != nil {
			return err
		}
	}
	return nil
}

// abbreviate is the reverse of model.Expand.
func abbreviate(text string) string {
	var short strings.Builder
	for text != "" {
		count := len(text) - len(strings.TrimLeft(text, text[:1]))
		if count > 20 && text[0] != ' ' {
			fmt.Fprintf(&short, "%c{%d}", text[0], count)
		} else {
			count = max(count, 1)
			short.WriteString(text[:count])
		}
		text = text[count:]
	}
	return short.String()
}
