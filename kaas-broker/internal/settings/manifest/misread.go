package manifest

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/secrets"
)

// This file refuses valid YAML that does not say what its author meant.

var (
	commaThousands = regexp.MustCompile(`^[1-9][0-9]*(,[0-9]{2,3})*,[0-9]{3}$`)
	commaDecimal   = regexp.MustCompile(`^[0-9]+,[0-9]+$`)
	configKey      = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._-]*$`)
	leadingZero    = regexp.MustCompile(`^[-+]?0[0-9_]+$`)
	dotThousands   = regexp.MustCompile(`^[1-9][0-9]{0,2}\.000$`)
)

// bare reports whether entry i of a mapping is a key alone between braces, which is what YAML makes
// of the text after a comma: {retention.ms: 604,800,000} has the keys 800 and 000.
func bare(mapping *yaml.Node, i int) bool {
	if mapping.Style&yaml.FlowStyle == 0 || i+1 >= len(mapping.Content) {
		return false
	}
	value := mapping.Content[i+1]
	return value.Kind == yaml.ScalarNode && value.Value == "" && value.ShortTag() == "!!null"
}

// reportCut reports the entry at i and the bare keys that follow it as one value, and returns the
// index of the last of them.
func (r *reader) reportCut(path string, mapping *yaml.Node, i int) (last int) {
	key, value := target(mapping.Content[i]), target(mapping.Content[i+1])
	pieces := []string{value.Value}
	for last = i; bare(mapping, last+2); last += 2 {
		pieces = append(pieces, mapping.Content[last+2].Value)
	}
	field := strings.TrimPrefix(path+"."+key.Value, ".")
	const cause = "between braces YAML ends a value at the first comma; "
	switch whole := strings.Join(pieces, ","); {
	case secrets.Named(key.Value):
		r.reportf(key, field, cause+"put it in quotes")
	case commaThousands.MatchString(whole):
		r.reportf(key, field, cause+"write the number without commas: %.40s", strings.Join(pieces, ""))
	case commaDecimal.MatchString(whole):
		r.reportf(key, field, cause+"write a decimal point: %.40s", strings.Join(pieces, "."))
	default:
		r.reportf(key, field, cause+"put it in quotes: %.200q", whole)
	}
	return last
}

// isCut reports whether the value of entry i goes on after a comma.
func isCut(mapping *yaml.Node, i int) bool {
	if bare(mapping, i) || !bare(mapping, i+2) || target(mapping.Content[i+1]).Kind != yaml.ScalarNode {
		return false
	}
	// A setting whose value was forgotten is no piece of the value before it.
	next := mapping.Content[i+2].Value
	return !strings.Contains(next, ":") && !(configKey.MatchString(next) && strings.Contains(next, "."))
}

// isPiece reports whether a key of spec.config whose value is null was cut off a value earlier, as
// when kubectl has rewritten the manifest. It agrees with TopicConfig.Overrides of kaas-k8s/api.
func isPiece(key string) bool {
	return !configKey.MatchString(key) || key == "compact" || key == "delete"
}

// ambiguous reports a number that YAML reads as another one: 0600 is 384, and 60.000 is 60.
func (r *reader) ambiguous(field string, node *yaml.Node) bool {
	switch tag := node.ShortTag(); {
	case tag == "!!int" && leadingZero.MatchString(node.Value) && len(strings.TrimLeft(node.Value, "+-0")) > 1:
		r.reportf(node, field, "YAML reads %.40s as an octal number; write it without leading zeros", node.Value)
	case tag == "!!float" && dotThousands.MatchString(node.Value) && !strings.HasSuffix(field, ".ratio"):
		r.reportf(node, field, "%s is ambiguous; write %s or %s", node.Value, strings.Replace(node.Value, ".", "", 1), strings.TrimSuffix(node.Value, ".000"))
	default:
		return false
	}
	return true
}
