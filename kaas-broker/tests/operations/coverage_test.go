package operations

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

const coverageFile = "testdata/coverage.txt"

func TestNothingIsLeftOut(t *testing.T) {
	drawn, listed, product := drawnNames(), readCoverage(t), productNames(t)
	for _, name := range product {
		if !drawn[name] && !slices.ContainsFunc(listed, func(e entry) bool { return e.matches(name) }) {
			t.Errorf("%s has no step: add one to steps_test.go, or an entry with a reason to %s", name, coverageFile)
		}
	}
	for _, e := range listed {
		if !slices.ContainsFunc(product, func(name string) bool { return e.matches(name) && !drawn[name] }) {
			t.Errorf("%s: the entry %q is not needed", coverageFile, e.pattern)
		}
	}
}

// checkCoverage shows that the steps and the entries of coverageFile do what they claim.
func checkCoverage(t *testing.T, results []bubble.Result) {
	used := map[string]bool{}
	for _, r := range results {
		for name := range strings.SplitSeq(strings.Join(reported(r, usedPrefix), ","), ",") {
			used[name] = true
		}
	}
	wanted := keys(drawnNames())
	for _, e := range readCoverage(t) {
		if e.sent && strings.HasPrefix(e.pattern, "request ") {
			wanted = append(wanted, e.pattern)
		}
	}
	features := append(allFeatures(), "faults")
	for i, a := range features {
		for _, b := range features[:i] {
			wanted = append(wanted, meeting(a, b))
		}
	}
	if wanted = slices.DeleteFunc(wanted, func(name string) bool { return used[name] }); len(wanted) > 0 {
		t.Errorf("none of %d seeds had a successful %s", len(results), strings.Join(wanted, ", "))
	}
}

func meeting(a, b string) string { return "meeting of " + min(a, b) + " and " + max(a, b) }

// namesIn returns the verb, the flags and the topic settings of a line.
func namesIn(l model.Line) []string {
	names := []string{l.Verb}
	for _, flag := range l.Flags {
		name, _, _ := strings.Cut(flag, "=")
		names = append(names, l.Verb+" --"+name)
	}
	for _, pair := range append(l.Values("config"), l.Args...) {
		if key, _, is := strings.Cut(pair, "="); is {
			names = append(names, "setting "+key)
		}
	}
	return names
}

func drawnNames() map[string]bool {
	names := map[string]bool{"setting kaas.cleanup.paused": true}
	usages := queries("topic", "group", "id")
	for _, s := range steps {
		usages = append(usages, s.usage)
	}
	for _, choices := range topicSettings {
		usages = append(usages, "kaas config set "+strings.Join(choices, " "))
	}
	for _, usage := range usages {
		l, _ := model.Parse("admin: " + usage)
		for _, name := range namesIn(l) {
			names[name] = true
		}
	}
	return names
}

// productNames has the commands with their own and inherited flags, the requests and the topic settings.
func productNames(t *testing.T) (names []string) {
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		for _, verb := range c.Commands() {
			visit(verb)
		}
		if c.HasSubCommands() {
			return
		}
		names = append(names, c.CommandPath())
		for _, flags := range []*pflag.FlagSet{c.LocalFlags(), c.InheritedFlags()} {
			flags.VisitAll(func(f *pflag.Flag) { names = append(names, c.CommandPath()+" --"+f.Name) })
		}
	}
	visit(cli.NewCommand())
	for _, route := range new(api.Handlers).Table() {
		names = append(names, "request "+kmsg.NameForKey(route.Key.Int16()))
	}
	for _, key := range topicconfig.Keys() {
		names = append(names, "setting "+key.Name)
	}
	return append(names, fieldNames(t)...)
}

// fieldNames reads the source, because reflection cannot see the members of a type constraint.
func fieldNames(t *testing.T) (names []string) {
	file, err := parser.ParseFile(token.NewFileSet(), "../../internal/adminapi/field.go", nil, 0)
	must.Succeed(t, err)
	ast.Inspect(file, func(node ast.Node) bool {
		if spec, is := node.(*ast.TypeSpec); is && spec.Name.Name == "Field" {
			for member := range strings.SplitSeq(types.ExprString(spec.Type.(*ast.InterfaceType).Methods.List[0].Type), " | ") {
				names = append(names, "field "+strings.TrimPrefix(member, "[]"))
			}
		}
		return true
	})
	if len(names) == 0 {
		t.Fatal("adminapi.Field has moved")
	}
	return names
}

// entry is a name that steps send on their way, or an exemption.
type entry struct {
	pattern string
	sent    bool
}

func (e entry) matches(name string) bool {
	matched, _ := path.Match(e.pattern, name)
	return matched
}

func readCoverage(t *testing.T) (entries []entry) {
	text, err := os.ReadFile(coverageFile)
	must.Succeed(t, err)
	for paragraph := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
		lines := strings.Split(paragraph, "\n")
		sent := strings.HasPrefix(lines[0], "Sent ")
		if !sent && !strings.HasPrefix(lines[0], "Exempt, because ") && !strings.HasPrefix(lines[0], "#") {
			t.Fatalf("%s: %q gives no reason", coverageFile, lines[0])
		}
		for _, line := range lines {
			if list, is := strings.CutPrefix(line, "  "); is {
				prefix, last, _ := strings.Cut(list, ": ")
				for _, word := range strings.Fields(last) {
					entries = append(entries, entry{prefix + " " + word, sent})
				}
			}
		}
	}
	return entries
}
