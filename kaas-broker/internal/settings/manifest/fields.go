package manifest

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/secrets"
)

// reader reads the fields of one file and collects what is wrong with them.
type reader struct {
	place    Place
	problems []Problem
	skipped  []string // see Objects
}

func (r *reader) at(node *yaml.Node) Place {
	place := r.place
	if node != nil {
		place.Line = node.Line
	}
	return place
}

func (r *reader) reportf(node *yaml.Node, field, format string, arguments ...any) {
	if r.exhausted() {
		return
	}
	message := secrets.Hide(fmt.Sprintf(format, arguments...))
	r.problems = append(r.problems, Problem{Place: r.at(node), Field: shorten(field), Message: shorten(message)})
	if r.exhausted() {
		r.problems = append(r.problems, Problem{Place: r.at(node), Message: "too many problems; the rest of the file is not checked"})
	}
}

func (r *reader) exhausted() bool { return len(r.problems) >= maxProblems }

// shorten cuts a message that quotes a very long key or value.
func shorten(text string) string {
	if short := fmt.Sprintf("%.1000s", text); len(short) < len(text) {
		return short + "..."
	}
	return text
}

// pairs are the keys and values of a mapping, nothing for one that is absent or null.
func (r *reader) pairs(path string, node *yaml.Node) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(key, value *yaml.Node) bool) {
		node = target(node)
		if node == nil || node.ShortTag() == "!!null" {
			return
		}
		if node.Kind != yaml.MappingNode {
			r.reportf(node, path, "want fields and not %s; write them below it, each as NAME: VALUE", kindOf(node))
			return
		}
		for i := 0; i+1 < len(node.Content) && !r.exhausted(); i += 2 {
			key, value := target(node.Content[i]), target(node.Content[i+1])
			switch {
			case key.Kind != yaml.ScalarNode:
				r.reportf(key, path, "want the name of a field and not %s", kindOf(key))
			case key.ShortTag() == "!!merge":
				r.reportf(key, path, "fields are not merged from elsewhere; write them out")
			case isCut(node, i):
				i = r.reportCut(path, node, i)
			case bare(node, i):
				r.reportf(key, path, "%.200q has no value; write NAME: VALUE with a blank after the colon, and put a value with commas in quotes", key.Value)
			case !yield(key, value):
				return
			}
		}
	}
}

// fields are the known fields of a mapping that have a value. Others are reported.
func (r *reader) fields(path string, node *yaml.Node, known []string) map[string]*yaml.Node {
	found := make(map[string]*yaml.Node)
	seen := make(map[string]bool)
	for key, value := range r.pairs(path, node) {
		name := key.Value
		field := strings.TrimPrefix(path+"."+name, ".")
		switch {
		case seen[name]:
			r.reportf(key, field, "it stands here twice; keep one of them")
		case !slices.Contains(known, name):
			r.reportf(key, field, "there is no such field; %s", instead(name, known))
		case value.ShortTag() != "!!null":
			found[name] = value
		}
		seen[name] = true
	}
	return found
}

func instead(name string, known []string) string {
	if nearest := configdef.Nearest(name, known); nearest != "" {
		return "write " + nearest
	}
	return "the fields here are " + strings.Join(known, ", ")
}

// text reads a text, false for none.
func (r *reader) text(field string, node *yaml.Node) (string, bool) {
	switch {
	case node == nil:
		return "", false
	case node.Kind != yaml.ScalarNode:
		r.reportf(node, field, "want a text and not %s", kindOf(node))
		return "", false
	case node.ShortTag() != "!!str":
		r.reportf(node, field, "YAML reads %s as something else than a text; write %q", node.Value, node.Value)
	}
	return node.Value, true
}

// count reads a whole number up to a maximum, 0 for none.
func (r *reader) count(field string, node *yaml.Node, maximum int64) int64 {
	if node == nil {
		return 0
	}
	var number int64
	switch {
	case node.Kind != yaml.ScalarNode:
		r.reportf(node, field, "want a number and not %s", kindOf(node))
	case r.ambiguous(field, node):
	case node.ShortTag() == "!!str" && isNumber(node.Value):
		r.reportf(node, field, "%q is a text; write %s without quotes", node.Value, node.Value)
	case node.ShortTag() != "!!int" || node.Decode(&number) != nil || number < 0 || number > maximum:
		r.reportf(node, field, "%s is not possible; write a whole number from 1 to %d", node.Value, maximum)
	default:
		return number
	}
	return 0
}

func isNumber(text string) bool {
	_, err := strconv.ParseUint(text, 10, 31)
	return err == nil
}

// target is what an alias stands for.
func target(node *yaml.Node) *yaml.Node {
	if node != nil && node.Kind == yaml.AliasNode {
		return node.Alias
	}
	return node
}

func kindOf(node *yaml.Node) string {
	switch node.Kind {
	case yaml.MappingNode:
		return "fields"
	case yaml.SequenceNode:
		return "a list"
	default:
		return strconv.Quote(node.Value)
	}
}
