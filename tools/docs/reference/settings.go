package main

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// setting is a key of brokers, topics or groups.
type setting struct {
	Name, Type, Default, Doc string
	Reasons                  []string // why its check refuses extreme values
	Served, Dynamic          bool
	Flag                     string
	Variables                []string
	Refusal                  string // the advice for an ignored key that stops the start
	Broker                   string // the broker key with the default of a topic or group key
}

// subjects group the broker keys. The first match wins, and the page has them in reverse order.
var subjects = []struct {
	title string
	keys  *regexp.Regexp
}{
	{"Authorization (ACLs)", regexp.MustCompile(`^(authorizer|super|allow)\.`)},
	{"Authentication (SASL)", regexp.MustCompile(`sasl\.|authentication|reauth`)},
	{"TLS", regexp.MustCompile(`\bssl\.`)},
	{"Transactions and producers", regexp.MustCompile(`^(transaction|producer)`)},
	{"Consumer groups", regexp.MustCompile(`^(group|offset)`)},
	{"Storage", regexp.MustCompile(`^kaas\.(storage|volume|journal|commit|fsync|format|memory)\.|\.dirs?$`)},
	{"Topic defaults, retention and compaction", regexp.MustCompile(`^(log|message|compression)\.|topic|partitions|replica`)},
	{"Listeners, connections and requests", regexp.MustCompile(`^(socket|queued)\.|listener|connection|fetch`)},
	{"Broker and cluster", regexp.MustCompile(``)},
}

func writeSettings(p *page, f facts) {
	slices.SortFunc(f.BrokerKeys, func(a, b setting) int { return cmp.Compare(a.Name, b.Name) })
	p.paragraph("## Broker settings")
	rows := make([][][]string, len(subjects))
	for _, s := range f.BrokerKeys {
		if !s.Served {
			continue
		}
		names := slices.Concat([]string{s.Name}, s.Variables, strings.Fields(s.Flag))
		meaning := p.describe("setting "+s.Name, s.brokerDoc(f))
		if s.Dynamic {
			meaning += " **Dynamic.**"
		}
		at := 0
		for !subjects[at].keys.MatchString(s.Name) {
			at++
		}
		rows[at] = append(rows[at], []string{codes(names, "<br>"), meaning, s.fallback(), s.values()})
	}
	for at, subject := range slices.Backward(subjects) {
		p.paragraph("### " + subject.title)
		p.table(rows[at], "Key, variable, flag", "Meaning", "Default", "Values")
	}
	writeTopicSettings(p, f)
	writeGroupSettings(p, f)
	writeIgnoredSettings(p, f)
}

var groupBound = regexp.MustCompile(`^(\w+ bound of) \S+ and of each group's (\S+)\.$`)

// brokerDoc names the topic or group key whose default a broker key is, where both descriptions
// would say the same.
func (s setting) brokerDoc(f facts) string {
	for _, key := range f.TopicKeys {
		if key.Broker == s.Name && key.Doc == s.Doc {
			return "Default of " + code(key.Name) + " for topics."
		}
	}
	for _, key := range f.GroupKeys {
		if key.Broker == s.Name && strings.Contains(s.Doc, " sets "+key.Name+".") {
			return "Default of " + code(key.Name) + " for groups."
		}
	}
	return groupBound.ReplaceAllString(s.Doc, "$1 $2 and its default.")
}

// splitByEffect returns the keys that have an effect, and a line for each reason why others do not.
func splitByEffect(keys []setting) (effective []setting, others []string) {
	names := map[string][]string{}
	for _, s := range keys {
		if reason, is := strings.CutPrefix(s.Doc, "No effect: "); is {
			names[reason] = append(names[reason], s.Name)
		} else {
			effective = append(effective, s)
		}
	}
	for reason, same := range names {
		others = append(others, codes(same, ", ")+": "+prose(reason))
	}
	slices.Sort(others)
	return effective, others
}

func writeTopicSettings(p *page, f facts) {
	p.paragraph("## Topic settings")
	p.paragraph("All of these can be changed on a running cluster. A topic without its own value follows the broker setting.")
	var rows [][]string
	effective, others := splitByEffect(f.TopicKeys)
	for _, s := range effective {
		rows = append(rows, []string{code(s.Name), p.describe("topic setting "+s.Name, s.Doc), s.fallback(), s.values(), code(s.Broker)})
	}
	p.table(rows, "Key", "Meaning", "Default", "Values", "Broker setting")
	p.paragraph("These keys are accepted, and have no effect:")
	p.list(others)
}

func writeGroupSettings(p *page, f facts) {
	p.paragraph("## Group settings")
	p.paragraph("Set these with `kaas config set --group`. They stay when the group is deleted. " +
		"A group without its own value follows the broker setting.")
	var rows [][]string
	effective, others := splitByEffect(f.GroupKeys)
	for _, s := range effective {
		rows = append(rows, []string{code(s.Name), p.describe("group setting "+s.Name, s.Doc), s.values(), code(s.Broker)})
	}
	p.table(rows, "Key", "Meaning", "Values", "Broker setting")
	p.paragraph("These keys are accepted, and have no effect:")
	p.list(others)
}

func writeIgnoredSettings(p *page, f facts) {
	var refused [][]string
	ignored := slices.Clone(f.ForeignKeys)
	for _, s := range f.BrokerKeys {
		if s.Refusal != "" {
			refused = append(refused, []string{code(s.Name), prose(s.Refusal)})
		} else if !s.Served {
			ignored = append(ignored, s.Name)
		}
	}
	p.paragraph("## Kafka settings that stop the start")
	p.paragraph("Ignoring these would drop a restriction. So the broker refuses to start if one applies to a listener and asks for more than kaas does anyway.")
	p.table(refused, "Key", "Reason")
	p.paragraph("## Ignored Kafka settings")
	p.paragraph("These are accepted, so that a configuration written for Kafka starts. They have no effect, and the broker logs a warning. " +
		"A name that ends in `*` covers all other keys with that prefix.")
	p.list(byFirstWord(ignored))
}

// byFirstWord returns a line for the keys of each first word, without those that a wildcard covers.
func byFirstWord(keys []string) (lines []string) {
	groups := map[string][]string{}
	for _, key := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		covers := func(other string) bool {
			prefix, wildcard := strings.CutSuffix(other, "*")
			return wildcard && other != key && strings.HasPrefix(key, prefix)
		}
		if !slices.ContainsFunc(keys, covers) {
			word, _, _ := strings.Cut(key, ".")
			groups[word] = append(groups[word], key)
		}
	}
	for _, word := range slices.Sorted(maps.Keys(groups)) {
		lines = append(lines, codes(groups[word], ", "))
	}
	return lines
}

func (s setting) fallback() string {
	if s.Default == "9223372036854775807" {
		return "2<sup>63</sup>−1"
	}
	return cmp.Or(codes(strings.Split(s.Default, ","), ", "), "none")
}

// values returns the type and the range. A check of another kind is explained in the description.
func (s setting) values() string {
	parts := []string{s.Type}
	for _, reason := range slices.Compact(slices.Clone(s.Reasons)) {
		if bound, is := strings.CutPrefix(reason, "Value must be "); is {
			parts = append(parts, strings.NewReplacer("at least ", "≥\u00a0", "no more than ", "≤\u00a0").Replace(bound))
		} else if choices, is := strings.CutPrefix(reason, "String must be one of: "); is {
			return map[string]string{"list": "list of "}[s.Type] + codes(strings.Split(choices, ", "), ", ")
		}
	}
	return strings.Join(parts, ", ")
}
